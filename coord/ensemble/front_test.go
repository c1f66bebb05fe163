package ensemble

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"
)

// A quiet watch survives the pings of its client, at the shortest interval that gRPC has.
func TestPings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, s := bufconn.Listen(1<<16), grpc.NewServer(grpc.KeepaliveEnforcementPolicy(keepalivePolicy))
		healthpb.RegisterHealthServer(s, health.NewServer())
		go s.Serve(l) //nolint:errcheck // it returns after Stop
		defer s.Stop()
		c, err := grpc.NewClient("passthrough:///member", grpc.WithTransportCredentials(insecure.NewCredentials()),
			grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second}),
			grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return l.DialContext(ctx) }))
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
		defer cancel()
		began := time.Now()
		watch, err := healthpb.NewHealthClient(c).Watch(ctx, &healthpb.HealthCheckRequest{})
		for err == nil {
			_, err = watch.Recv()
		}
		if time.Since(began) < 10*time.Minute {
			t.Errorf("the watch has ended after %v: %v", time.Since(began), status.Convert(err).Message())
		}
	})
}
