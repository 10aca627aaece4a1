# A framework with a custom executor, as in the examples of pymesos. Arguments: the server and a token.
# Without arguments, this script runs as the executor.
import getpass
import os
import sys
import threading
import time

from addict import Dict
from pymesos import Executor, MesosExecutorDriver, MesosSchedulerDriver, Scheduler, decode_data, encode_data


class ExampleExecutor(Executor):
    def registered(self, driver, executor_info, framework_info, agent_info):
        print('registered at %s' % agent_info.hostname, flush=True)

    def reregistered(self, driver, agent_info):
        print('registered again', flush=True)

    def update(self, driver, task, state):
        driver.sendStatusUpdate(Dict(task_id=task.task_id, state=state, timestamp=time.time()))

    def launchTask(self, driver, task):
        self.update(driver, task, 'TASK_RUNNING')
        print('task data: %s' % decode_data(task.data).decode(), flush=True)
        if not task.task_id.value.startswith('waits'):
            self.update(driver, task, 'TASK_FINISHED')

    def killTask(self, driver, task_id):
        self.update(driver, Dict(task_id=task_id), 'TASK_KILLED')

    def frameworkMessage(self, driver, message):
        driver.sendFrameworkMessage(encode_data(b'echo ' + decode_data(message)))

    def shutdown(self, driver):
        print('shutdown', flush=True)


class ExampleScheduler(Scheduler):
    def __init__(self, executor, wanted):
        self.executor = executor
        self.waiting = list(wanted)
        self.states = {name: [] for name in wanted}
        self.agent = None
        self.messages = []
        self.changed = threading.Condition()

    def resourceOffers(self, driver, offers):
        for offer in offers:
            tasks = []
            if self.waiting and self.agent in (None, offer.agent_id.value):
                self.agent = offer.agent_id.value
                for name in self.waiting:
                    tasks.append(self.task(name, offer.agent_id))
                self.waiting = []
            driver.launchTasks(offer.id, tasks, Dict(refuse_seconds=1))

    def task(self, name, agent_id):
        scalars = [('cpus', 0.1), ('mem', 32)]
        resources = [Dict(name=kind, type='SCALAR', scalar=Dict(value=amount)) for kind, amount in scalars]
        return Dict(task_id=Dict(value=name), agent_id=agent_id, name=name, executor=self.executor,
                    data=encode_data(('hello ' + name).encode()), resources=resources)

    def statusUpdate(self, driver, update):
        with self.changed:
            self.states[update.task_id.value].append(update.state)
            print(update.task_id.value, update.state, update.get('message', ''), flush=True)
            self.changed.notify_all()

    def frameworkMessage(self, driver, executor_id, agent_id, message):
        with self.changed:
            self.messages.append(decode_data(message))
            self.changed.notify_all()

    def wait(self, what, condition):
        with self.changed:
            assert self.changed.wait_for(condition, 60), 'no %s: %s' % (what, self.states)


def run(server, token):
    executor = Dict(executor_id=Dict(value='ExampleExecutor'), name='example')
    executor.command.value = '%s %s' % (sys.executable, os.path.abspath(__file__))
    executor.resources = [Dict(name='mem', type='SCALAR', scalar=Dict(value=32)),
                          Dict(name='cpus', type='SCALAR', scalar=Dict(value=0.1))]
    framework = Dict(user=getpass.getuser(), name='ExampleFramework', checkpoint=True, failover_timeout=60)
    scheduler = ExampleScheduler(executor, ['one', 'two', 'waits'])
    driver = MesosSchedulerDriver(scheduler, framework, server, use_addict=True, principal='example', secret=token)
    driver.start()
    try:
        for name in ['one', 'two']:
            scheduler.wait('end of ' + name, lambda: scheduler.states[name] == ['TASK_RUNNING', 'TASK_FINISHED'])
        scheduler.wait('start of waits', lambda: scheduler.states['waits'] == ['TASK_RUNNING'])
        driver.sendFrameworkMessage(executor.executor_id, Dict(value=scheduler.agent), encode_data(b'marco'))
        scheduler.wait('message', lambda: scheduler.messages == [b'echo marco'])
        driver.killTask(Dict(value='waits'))
        scheduler.wait('end of waits', lambda: scheduler.states['waits'] == ['TASK_RUNNING', 'TASK_KILLED'])
        print('all done', flush=True)
    finally:
        # The framework's executor and its files remain for a while.
        driver.stop(failover=True)
        driver.join()


if len(sys.argv) > 1:
    run(sys.argv[1], sys.argv[2])
else:
    MesosExecutorDriver(ExampleExecutor(), use_addict=True).run()
