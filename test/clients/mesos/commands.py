"""A pymesos framework that runs a command repeatedly until stdin closes, and then waits for the remaining tasks.
Arguments: the master, the number of concurrent tasks, and the command.
Prints one line for each status: the task and its state."""
import sys
import threading

from pymesos import MesosSchedulerDriver, Scheduler

STILL_OPEN = ("TASK_STAGING", "TASK_STARTING", "TASK_RUNNING")


def say(*words):
    print(*words, flush=True)


class Commands(Scheduler):
    def __init__(self, wanted):
        self.wanted = wanted
        self.count = 0
        self.open = {}
        self.is_over = threading.Event()
        self.done = threading.Event()

    def registered(self, driver, framework_id, master_info):
        say("subscribed")

    def reregistered(self, driver, master_info):
        say("subscribed")
        driver.reconcileTasks([{"task_id": {"value": task}} for task in self.open])

    def resourceOffers(self, driver, offers):
        for offer in offers:
            if self.is_over.is_set() and not self.open:
                self.done.set()
            if self.is_over.is_set() or len(self.open) >= self.wanted:
                driver.declineOffer([offer["id"]], {"refuse_seconds": 1})
                continue
            self.count += 1
            task = "py-%d" % self.count
            self.open[task] = offer["agent_id"]
            info = {
                "name": task,
                "task_id": {"value": task},
                "agent_id": offer["agent_id"],
                "command": {"value": sys.argv[3]},
                "resources": [
                    {"name": "cpus", "type": "SCALAR", "scalar": {"value": 0.1}},
                    {"name": "mem", "type": "SCALAR", "scalar": {"value": 16}},
                ],
            }
            driver.launchTasks(offer["id"], [info], {"refuse_seconds": 1})

    def statusUpdate(self, driver, status):
        task, state = status["task_id"]["value"], status["state"]
        say(task, state)
        if state not in STILL_OPEN:
            self.open.pop(task, None)


def main():
    commands = Commands(int(sys.argv[2]))
    framework = {"user": "root", "name": "commands-py", "failover_timeout": 60}
    driver = MesosSchedulerDriver(commands, framework, sys.argv[1])
    driver.start()
    sys.stdin.read()
    commands.is_over.set()
    while not commands.done.wait(0.2):
        if driver.aborted:
            sys.exit("the driver has ended")
    driver.stop()
    driver.join()
    say("all done")


main()
