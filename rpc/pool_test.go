package rpc

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestPoolKeepsAndExpiresConnections(t *testing.T) {
	for _, tc := range []struct{ expire, least, most time.Duration }{
		{0, time.Second, 2 * time.Second},
		{60 * time.Second, 60 * time.Second, 61 * time.Second},
	} {
		t.Run(fmt.Sprint(tc.expire), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := NewServer(Options{})
				s.Handle("echo", echo)
				s.Handle("hour", func(ctx context.Context, req *Request, out []byte) ([]byte, error) {
					time.Sleep(time.Hour)
					return echo(ctx, req, out)
				})
				_, opt := bubble(t, s)
				p := NewPool(PoolOptions{Client: opt, Expire: tc.expire})
				defer p.Close()
				for range 5 {
					time.Sleep(tc.expire / 2)
					if _, err := p.Call(t.Context(), "a", 0, "echo", []byte{0x90}); err != nil {
						t.Fatal(err)
					}
				}
				// A connection with a call in flight is not idle.
				if _, err := p.Call(t.Context(), "a", 0, "hour", []byte{0x90}); err != nil {
					t.Fatal(err)
				}
				if n := s.Stats().Accepted; n > 1 && tc.expire > 0 {
					t.Errorf("%d connections made", n)
				}
				start := time.Now()
				for p.Len() > 0 && time.Since(start) < time.Hour {
					time.Sleep(10 * time.Millisecond)
				}
				synctest.Wait()
				if took := time.Since(start); took < tc.least-20*time.Millisecond || took > tc.most+20*time.Millisecond {
					t.Errorf("expired after %v", took)
				}
				if n := s.Stats().Connections; n != 0 {
					t.Errorf("%d connections left", n)
				}
				if _, err := p.Call(t.Context(), "a", 0, "echo", []byte{0x90}); err != nil {
					t.Errorf("after expiry: %v", err)
				}
			})
		})
	}
}

func TestPoolReplacesDeadConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewServer(Options{IdleTimeout: 10 * time.Second})
		s.Handle("echo", echo)
		_, opt := bubble(t, s)
		p := NewPool(PoolOptions{Client: opt, Expire: time.Hour})
		defer p.Close()
		for range 3 {
			if _, err := p.Call(t.Context(), "a", 0, "echo", []byte{0x90}); err != nil {
				t.Error(err)
			}
			time.Sleep(time.Minute) // the server closes it meanwhile
			synctest.Wait()
			if p.Len() != 0 {
				t.Error("a closed connection stays in the pool")
			}
		}
		if n := s.Stats().Accepted; n != 3 {
			t.Errorf("%d connections made", n)
		}
	})
}

func TestPoolSize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewServer(Options{})
		s.Handle("echo", echo)
		_, opt := bubble(t, s)
		p := NewPool(PoolOptions{Client: opt, Expire: time.Minute, Size: 2, Conns: 3})
		defer p.Close()
		for conn := range uint64(5) {
			for _, addr := range []string{"a", "b"} {
				if _, err := p.Call(t.Context(), addr, conn, "echo", []byte{0x90}); err != nil {
					t.Error(err)
				}
			}
		}
		if n := s.Stats().Accepted; n != 6 {
			t.Errorf("%d connections made, want 3 connections to 2 servers", n)
		}
		_, err := p.Call(t.Context(), "c", 0, "echo", []byte{0x90})
		if !errors.Is(err, ErrTooManySessions) || err.Error() != "too many session" || !NotSent(err) {
			t.Errorf("third server: %v", err)
		}
		time.Sleep(2 * time.Minute)
		if _, err := p.Call(t.Context(), "c", 0, "echo", []byte{0x90}); err != nil {
			t.Errorf("third server, after the others expired: %v", err)
		}
	})
}

func TestPoolDropsConnectionsThatTimeOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewServer(Options{})
		s.Handle("minute", func(ctx context.Context, req *Request, out []byte) ([]byte, error) {
			time.Sleep(time.Minute)
			return echo(ctx, req, out)
		})
		s.Handle("echo", echo)
		_, opt := bubble(t, s)
		opt.Timeout = 10 * time.Second
		p := NewPool(PoolOptions{Client: opt, Expire: time.Hour})
		defer p.Close()
		if _, err := p.Call(t.Context(), "a", 0, "minute", []byte{0x90}); !errors.Is(err, ErrTimeout) {
			t.Errorf("got %v", err)
		}
		start := time.Now()
		if _, err := p.Call(t.Context(), "a", 0, "echo", []byte{0x90}); err != nil || time.Since(start) != 0 {
			t.Errorf("next call: %v after %v", err, time.Since(start))
		}
	})
}

func TestPoolClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewServer(Options{})
		s.Handle("wait", func(ctx context.Context, _ *Request, out []byte) ([]byte, error) {
			<-ctx.Done()
			return out, ctx.Err()
		})
		_, opt := bubble(t, s)
		p := NewPool(PoolOptions{Client: opt})
		ended := make(chan error)
		go func() {
			_, err := p.Call(t.Context(), "a", 0, "wait", []byte{0x90})
			ended <- err
		}()
		synctest.Wait()
		go p.Close()
		if err := <-ended; !errors.Is(err, ErrClosed) {
			t.Errorf("got %v", err)
		}
		p.Close()
		if _, err := p.Call(t.Context(), "a", 0, "wait", nil); !errors.Is(err, ErrClosed) || !NotSent(err) {
			t.Errorf("call on a closed pool: %v", err)
		}
	})
}

func TestInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewServer(Options{})
		s.Handle("wait", func(_ context.Context, _ *Request, out []byte) ([]byte, error) {
			time.Sleep(time.Second)
			return append(out, 1), nil
		})
		_, opt := bubble(t, s)
		p := NewPool(PoolOptions{Client: opt, Conns: 2})
		defer p.Close()
		var calls [3]Call
		end := make(response, len(calls))
		for i := range calls {
			c, err := p.Client("a", uint64(i))
			if err == nil {
				err = c.Start(&calls[i], end, i, "wait", nil, time.Time{}, nil)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		for _, want := range [][]int{{0, 1, 2}, {2}, nil} {
			var got []int
			p.InFlight(func(h ResponseHandler, index int) {
				if h != end {
					t.Errorf("handler %v", h)
				}
				got = append(got, index)
			})
			slices.Sort(got)
			if !slices.Equal(got, want) {
				t.Errorf("%v are in flight, want %v", got, want)
			}
			time.Sleep(time.Second)
			synctest.Wait()
		}
	})
}
