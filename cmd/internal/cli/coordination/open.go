package coordination

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// waitingPeriod is the interval at which a process logs that it is still
// waiting.
const waitingPeriod = 10 * time.Second

// firstWaiting is the time after which Options.Waiting is called for the first time.
const firstWaiting = 2 * time.Second

// The next steps for a user whose coordination service does not answer.
const (
	zooKeeperAdvice = "Start ZooKeeper, or check its address. With --cluster HOST,... instead of --zookeeper, no ZooKeeper is needed: " +
		"start jubavisor or a proxy with that option first"
	clusterAdvice = "--cluster needs no ZooKeeper, but a process on each listed machine must host the embedded etcd: " +
		"first start jubavisor or a proxy there with the same --cluster, or jubatus up. If you run your own etcd, check its address"
)

// Options configure the connection to the coordination service.
type Options struct {
	Location

	Dir  string // directory of slots; empty for the default
	Slot string // which slot is this machine's; empty: the one with its address
	Host bool   // whether to host this machine's slot, if it has one

	Insecure bool // allows a cluster without certificates; see ensemble.Config

	// Offer, Voters and ReplaceAfter are as in ensemble.Config.
	Offer        bool
	Voters       int
	ReplaceAfter time.Duration

	SessionTimeout time.Duration // also the time that a process waits for the service if it is only a client

	// Started, if not nil, is called when the process may host a part of the service.
	Started func(*ensemble.Host)

	// Waiting, if not nil, is called with the reason while Open waits: every
	// ten seconds, and also after two seconds if a host waits for other
	// machines.
	Waiting func(reason string)

	Log *slog.Logger
}

// Open connects to the coordination service. If the process hosts a part of the
// service, closing the coordinator stops it.
//
// A process that hosts a slot, or is a standby for one, waits for the service
// until ctx is done, because it may need machines that have not been started
// yet. A process that is only a client gives up after the session timeout.
func Open(ctx context.Context, o Options) (coord.Coordinator, error) {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Cluster != "" {
		return openCluster(ctx, o)
	}

	c, err := openZooKeeper(ctx, o)
	if errors.Is(err, context.DeadlineExceeded) {
		return nil, fmt.Errorf("%w. %s", err, zooKeeperAdvice)
	}
	return c, err
}

func openCluster(ctx context.Context, o Options) (coord.Coordinator, error) {
	slots, err := ensemble.ParseSlots(o.Cluster)
	if err != nil {
		return nil, err
	}
	slot := o.Slot
	if !o.Host || o.hosted && slot == "" {
		slot = ensemble.SlotNone
	}
	host, err := ensemble.Start(ctx, ensemble.Config{
		Slots: slots, Dir: o.Dir, SlotFlag: slot, TLS: o.TLS, Insecure: o.Insecure, Logger: o.Log,
		Offer: o.Offer, Voters: o.Voters, ReplaceAfter: o.ReplaceAfter,
	})
	if err != nil {
		return nil, err
	}
	if o.Started != nil {
		o.Started(host)
	}
	client, err := connect(ctx, o, slots, host)
	if err != nil {
		host.Stop()
		return nil, err
	}
	return client, nil
}

// connect connects to an ensemble, in which this process may host a slot.
func connect(ctx context.Context, o Options, slots []ensemble.Slot, host *ensemble.Host) (coord.Coordinator, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var timeout <-chan time.Time // nil means no time limit
	if host.Local() == "" {
		timeout = time.After(o.SessionTimeout)
	}
	waiting := time.NewTicker(waitingPeriod)
	defer waiting.Stop()
	first := time.After(firstWaiting)
	if o.Waiting == nil {
		o.Waiting = func(string) {}
	}
	endpoints := ensemble.Addrs(slots)
	for _, known := range host.Known() {
		if !slices.Contains(endpoints, known) {
			endpoints = append(endpoints, known)
		}
	}
	type opened struct {
		client *etcd.Client
		err    error
	}
	result := make(chan opened, 1)
	user, password := credentials(os.Getenv(UserVariable), os.Getenv(PasswordVariable))
	go func() {
		client, err := etcd.Open(ctx, etcd.Config{
			Endpoints: endpoints, Local: host.Local(),
			TLS: o.TLS, Insecure: o.Insecure, User: user, Password: password,
			SessionTimeout: o.SessionTimeout, Logger: o.Log,
			Closed: host.Stop, // after the session has ended, because this process may host the service
		})
		result <- opened{client, err}
	}()
	for {
		select {
		case r := <-result:
			if r.err == nil {
				host.Use(r.client)
				return r.client, nil
			}
			if cause := context.Cause(ctx); cause != nil {
				return nil, cause
			}
			return nil, r.err
		case err := <-host.Refused():
			cancel(err)
		case <-timeout:
			if host.Local() == "" { // otherwise the host has found its slot meanwhile
				cancel(errors.New(o.obstacle(host)))
			}
		case <-waiting.C:
			reason := o.obstacle(host)
			o.Log.Info("waiting for the cluster's coordination: " + reason)
			o.Waiting(reason)
		case <-first:
			if reason := host.Waits(); reason != "" {
				o.Waiting(reason)
			}
		}
	}
}

// obstacle returns why there is no connection to the ensemble yet.
func (o Options) obstacle(host *ensemble.Host) string {
	if o.TLS != nil {
		if err := cert.CheckTime(o.TLS.Certificate(), time.Now()); err != nil {
			return "this machine's certificate " + err.Error()
		}
	}

	silence := "no majority of " + o.Cluster + " answers"
	if host.Local() == "" {
		silence += ". " + clusterAdvice
	}
	return cmp.Or(host.Waits(), silence)
}

// credentials returns the user and the password of a login. As with etcdctl, user can be USER:PASSWORD.
func credentials(user, password string) (string, string) {
	if password == "" {
		user, password, _ = strings.Cut(user, ":")
	}
	return user, password
}
