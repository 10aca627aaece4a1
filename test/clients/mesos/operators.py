# Calls the operator API with pymesos, while a framework runs a task. Arguments: the server and a token.
import base64
import sys
import threading
import time

from addict import Dict
from pymesos import MesosOperatorMasterDriver, MesosSchedulerDriver, OperatorMaster, Scheduler


class Operator(OperatorMaster):
    """Collects the names of all events."""

    def __init__(self):
        self.seen = []
        self.changed = threading.Condition()

    def note(self, name):
        with self.changed:
            print(name, flush=True)
            self.seen.append(name)
            self.changed.notify_all()

    def wait(self, name):
        with self.changed:
            assert self.changed.wait_for(lambda: name in self.seen, 30), 'no %s: %s' % (name, self.seen)

    def taskAdded(self, event):
        self.note('added %s' % event['name'])

    def taskUpdated(self, event):
        self.note('%s %s' % (event['status']['task_id']['value'], event['state']))

    def frameworkAdded(self, event):
        self.note('framework %s' % event['framework_info']['name'])

    def frameworkUpdated(self, event):
        self.note('framework connected: %s' % event['connected'])

    def frameworkRemoved(self, event):
        self.note('framework %s removed' % event['name'])

    def agentAdded(self, event):
        self.note('agent added')

    def agentRemoved(self, event):
        self.note('agent removed')


class Driver(MesosOperatorMasterDriver):
    """The library does not support authentication for the operator API."""

    def login(self):
        return 'Basic ' + base64.b64encode(('any:' + token).encode()).decode()

    def _send(self, body, path='/api/v1/operator', method='POST', headers={}):
        return super()._send(body, path, method, {'Authorization': self.login()})

    def on_subscribed(self, info):
        operator.note('subscribed')

    def gen_request(self):
        first, rest = super().gen_request().split(b'\r\n', 1)
        return first + b'\r\nAuthorization: ' + self.login().encode() + b'\r\n' + rest


class OneTask(Scheduler):
    isStarted = False

    def error(self, driver, message):
        operator.note(message)

    def resourceOffers(self, driver, offers):
        for offer in offers:
            tasks = []
            if not self.isStarted:
                self.isStarted = True
                resources = [Dict(name='cpus', type='SCALAR', scalar=Dict(value=0.1)),
                             Dict(name='mem', type='SCALAR', scalar=Dict(value=32))]
                tasks = [Dict(task_id=Dict(value='t1'), agent_id=offer.agent_id, name='one',
                              command=Dict(value='echo hello; sleep 1000'), resources=resources)]
            try:
                driver.launchTasks(offer.id, tasks, Dict(refuse_seconds=3600))
            except RuntimeError as refused:
                # An offer may race with the framework's teardown.
                assert '400' in str(refused) and 'Framework cannot be found' in str(refused), refused


server, token = sys.argv[1:]
operator = Operator()
driver = Driver(server, operator)
driver.start()
# The driver subscribes in a thread, and the stream does not replay earlier events.
operator.wait('subscribed')

assert driver.getHealth()['get_health']['healthy']
assert driver.getVersion()['get_version']['version_info']['version'] == '1.11.0'
assert driver.getFlags()['get_flags']['flags']
assert driver.getMaster()['get_master']['master_info']['port'] > 0
assert driver.getMetrics(10 ** 9)['get_metrics']['metrics']
agents = driver.getAgents()['get_agents']['agents']
assert len(agents) == 3, agents

info = Dict(user='root', name='example', role='eng', hostname='here')
scheduler = MesosSchedulerDriver(OneTask(), info, server, use_addict=True, principal='any', secret=token)
scheduler.start()
operator.wait('framework example')
operator.wait('added one')
operator.wait('t1 TASK_RUNNING')

state = driver.getState()['get_state']
assert [task['name'] for task in state['get_tasks']['tasks']] == ['one'], state
[framework] = driver.getFrameworks()['get_frameworks']['frameworks']
assert framework['active'] and framework['framework_info']['role'] == 'eng', framework
assert 'eng' in [role['name'] for role in driver.getRoles()['get_roles']['roles']]

path = '/slaves/%s/frameworks/%s/executors/t1/runs/latest' % (
    state['get_tasks']['tasks'][0]['agent_id']['value'], framework['framework_info']['id']['value'])
assert 'stdout' in [info['path'].split('/')[-1] for info in driver.listFiles(path)['list_files']['file_infos']]
# A running task may not have written anything yet.
deadline = time.monotonic() + 30
while not (output := driver.readFile(path + '/stdout', 100, 0)['read_file'].get('data')):
    assert time.monotonic() < deadline, 'the task has no output'
    time.sleep(0.05)
assert base64.b64decode(output) == b'hello\n', output

driver.updateWeights([Dict(role='eng', weight=3.5)])
assert driver.getWeights()['get_weights']['weight_infos'] == [{'role': 'eng', 'weight': 3.5}]
driver.setQuota(dict(role='eng', guarantee=[dict(name='cpus', type='SCALAR', scalar=dict(value=0.5))]))
[quota] = driver.getQuota()['get_quota']['status']['infos']
assert quota['guarantee'][0]['scalar']['value'] == 0.5, quota
driver.removeQuota('eng')
assert not driver.getQuota()['get_quota']['status'].get('infos')

used = state['get_tasks']['tasks'][0]['agent_id']['value']
# A drained leader transfers leadership. That ends the event stream, and as in Mesos, a new stream does not replay events.
leader = driver.getMaster()['get_master']['master_info']['id']
assert leader in [agent['agent_info']['id']['value'] for agent in agents], leader
other = next(agent['agent_info'] for agent in agents if agent['agent_info']['id']['value'] not in (used, leader))
machine = dict(hostname=other['hostname'], ip=other['hostname'])
driver.updateMaintenanceSchedule([dict(machine_ids=[machine], unavailability=dict(start=dict(nanoseconds=1)))])
driver.startMaintenance([machine])
assert driver.getMaintenanceStatus()['get_maintenance_status']['status']['down_machines'] == [machine]
driver.stopMaintenance([machine])
assert not driver.getMaintenanceSchedule()['get_maintenance_schedule']['schedule'].get('windows')

framework_id = framework['framework_info']['id']
driver._send(dict(type='TEARDOWN', teardown=dict(framework_id=framework_id)))
operator.wait('framework example removed')
operator.wait('Framework has been removed')
scheduler.stop()
driver.stop()
print('all done')
