// A framework of mesos-go that runs a command again and again until its input ends, and then waits for the last ends.
// Arguments: the master, how many at a time, and the command.
// Each status is a line: the task, and its state.
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/gogo/protobuf/proto"
	"github.com/mesos/mesos-go/api/v1/lib"
	"github.com/mesos/mesos-go/api/v1/lib/extras/scheduler/callrules"
	"github.com/mesos/mesos-go/api/v1/lib/extras/scheduler/controller"
	"github.com/mesos/mesos-go/api/v1/lib/extras/store"
	"github.com/mesos/mesos-go/api/v1/lib/httpcli"
	"github.com/mesos/mesos-go/api/v1/lib/httpcli/httpsched"
	"github.com/mesos/mesos-go/api/v1/lib/resources"
	"github.com/mesos/mesos-go/api/v1/lib/scheduler"
	"github.com/mesos/mesos-go/api/v1/lib/scheduler/calls"
	"github.com/mesos/mesos-go/api/v1/lib/scheduler/events"
)

// One line each, so that the test sees whole ones.
func say(words ...interface{}) { fmt.Println(words...) }

type framework struct {
	caller calls.Caller
	wanted int
	count  int
	isOver atomic.Bool
	// Tasks without an end, and their agents.
	open map[string]string
	stop context.CancelFunc
}

func (f *framework) subscribed(ctx context.Context, _ *scheduler.Event) error {
	say("subscribed")
	if len(f.open) == 0 {
		return nil
	}
	return calls.CallNoData(ctx, f.caller, calls.Reconcile(calls.ReconcileTasks(f.open)))
}

func (f *framework) offers(ctx context.Context, event *scheduler.Event) error {
	if f.isOver.Load() && len(f.open) == 0 {
		f.stop()
		return nil
	}
	for _, offer := range event.GetOffers().GetOffers() {
		call := calls.Decline(offer.ID)
		if !f.isOver.Load() && len(f.open) < f.wanted {
			f.count++
			id := "go-" + strconv.Itoa(f.count)
			f.open[id] = offer.AgentID.Value
			call = calls.Accept(calls.OfferOperations{calls.OpLaunch(mesos.TaskInfo{
				Name:      id,
				TaskID:    mesos.TaskID{Value: id},
				AgentID:   offer.AgentID,
				Command:   &mesos.CommandInfo{Value: proto.String(os.Args[3])},
				Resources: mesos.Resources{resources.NewCPUs(0.1).Resource, resources.NewMemory(16).Resource},
			})}.WithOffers(offer.ID))
		}
		if err := calls.CallNoData(ctx, f.caller, call.With(calls.RefuseSeconds(time.Second))); err != nil {
			return err
		}
	}
	return nil
}

func (f *framework) update(_ context.Context, event *scheduler.Event) error {
	status := event.GetUpdate().GetStatus()
	id, state := status.TaskID.Value, status.GetState()
	say(id, state)
	switch state {
	case mesos.TASK_STAGING, mesos.TASK_STARTING, mesos.TASK_RUNNING:
	default:
		delete(f.open, id)
	}
	return nil
}

func main() {
	ctx, stop := context.WithCancel(context.Background())
	wanted, _ := strconv.Atoi(os.Args[2])
	ids := store.NewInMemorySingleton()
	client := httpcli.New(httpcli.Endpoint("http://" + os.Args[1] + "/api/v1/scheduler"))
	caller := callrules.WithFrameworkID(store.GetIgnoreErrors(ids)).Caller(httpsched.NewCaller(client))
	f := &framework{caller: caller, wanted: wanted, open: map[string]string{}, stop: stop}
	go func() {
		io.Copy(io.Discard, os.Stdin)
		f.isOver.Store(true)
	}()
	timeout := float64(60)
	info := &mesos.FrameworkInfo{User: "root", Name: "commands-go", FailoverTimeout: &timeout}
	handlers := events.Handlers{
		scheduler.Event_SUBSCRIBED: controller.TrackSubscription(ids, time.Minute).HandleF(f.subscribed),
		scheduler.Event_OFFERS:     events.HandlerFunc(f.offers),
		scheduler.Event_UPDATE:     controller.AckStatusUpdates(caller).HandleF(f.update),
	}
	controller.Run(ctx, info, caller,
		controller.WithEventHandler(controller.LiftErrors().Handle(handlers)),
		controller.WithFrameworkID(store.GetIgnoreErrors(ids)),
		controller.WithRegistrationTokens(everySecond(ctx)),
		controller.WithSubscriptionTerminated(func(err error) { say("disconnected:", err) }),
	)
	if ctx.Err() == nil {
		os.Exit(1)
	}
	if err := calls.CallNoData(context.Background(), caller, &scheduler.Call{Type: scheduler.Call_TEARDOWN}); err != nil {
		say("teardown:", err)
	}
	say("all done")
}

func everySecond(ctx context.Context) <-chan struct{} {
	tokens := make(chan struct{}, 1)
	go func() {
		for ; ctx.Err() == nil; time.Sleep(time.Second) {
			tokens <- struct{}{}
		}
	}()
	return tokens
}
