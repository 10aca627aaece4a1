"""A Toil workflow: several concurrent jobs, and one that combines their results."""
import subprocess

from toil.common import Toil
from toil.job import Job

SMALL = {"cores": 0.1, "memory": "64M", "disk": "10M"}


def square(job, number):
    return int(subprocess.check_output(["sh", "-c", "echo $((%d * %d))" % (number, number)]))


def add(job, numbers):
    return sum(numbers)


def begin(job):
    squares = [job.addChildJobFn(square, number, **SMALL).rv() for number in range(5)]
    return job.addFollowOnJobFn(add, squares, **SMALL).rv()


if __name__ == "__main__":
    with Toil(Job.Runner.getDefaultArgumentParser().parse_args()) as toil:
        print("the sum is", toil.start(Job.wrapJobFn(begin, **SMALL)))
