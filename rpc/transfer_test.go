package rpc

import (
	"context"
	"errors"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// response receives the response to a call.
type response chan error

func (o response) HandleResponse(_ *Batch, _ int, _ []byte, err error) { o <- err }

// A call does not time out while its request or its response is moving, nor does a later one that
// waits for that. It does time out when they stop.
func TestSlowTransfersDoNotTimeOut(t *testing.T) {
	const size, limit = 10 << 20, time.Second
	large := append([]byte{0xdb, size >> 24, size >> 16 & 0xff, size >> 8 & 0xff, size & 0xff}, make([]byte, size)...)
	small := []byte{0x90}
	for _, tt := range []struct {
		name             string
		request, reply   []byte
		stops            int // after how many bytes in either direction
		least, most      time.Duration
		failed, failsToo bool // the first and the second call
	}{
		{"request", large, small, 1 << 30, 4 * time.Second, 6 * time.Second, false, false},
		{"response", small, large, 1 << 30, 4 * time.Second, 6 * time.Second, false, false},
		{"request that stops", large, small, 5 << 20, 10 * time.Second, 12 * time.Second, true, true},
		{"response that stops", small, large, 5 << 20, 5 * time.Second, 7 * time.Second, true, true},
		{"neither", small, small, 0, time.Second, time.Second + 10*time.Millisecond, true, true},
	} {
		test := func(t *testing.T, waits bool) {
			synctest.Test(t, func(t *testing.T) {
				client, server := net.Pipe()
				queued := make(chan struct{}) // once connected, Send would wait for the server to read
				c := NewClient("a", ClientOptions{Timeout: limit, Dial: func(context.Context, string) (net.Conn, error) {
					<-queued
					return client, nil
				}})
				defer c.Close()
				ends := [2]response{make(response, 1), make(response, 1)}
				var calls [2]Call
				begin := time.Now()
				for i, params := range [][]byte{tt.request, small} {
					if waits {
						p, err := c.Send("m", params)
						if err != nil {
							t.Fatal(err)
						}
						go func() {
							_, err := p.Wait(t.Context())
							ends[i] <- err
						}()
						continue
					}
					if err := c.Start(&calls[i], ends[i], 0, "m", params, begin.Add(limit), nil); err != nil {
						t.Fatal(err)
					}
				}
				close(queued)
				// The server receives and sends 2 MiB per second.
				var wg sync.WaitGroup
				defer wg.Wait()
				defer server.Close()
				wg.Go(func() {
					const piece = 64 << 10
					buf := make([]byte, piece)
					left := tt.stops
					for n := len(tt.request) + len(small) + 2*len("\x94\x00\x01\xa1m"); n > 0; {
						if left <= 0 {
							return
						}
						k, err := server.Read(buf)
						if err != nil {
							return
						}
						n, left = n-k, left-k
						time.Sleep(time.Duration(k) * time.Second / (2 << 20))
					}
					out := append([]byte{0x94, 1, 1, 0xc0}, tt.reply...)
					out = append(append(out, 0x94, 1, 2, 0xc0), small...)
					for len(out) > 0 && left > 0 {
						k := min(len(out), piece)
						if _, err := server.Write(out[:k]); err != nil {
							return
						}
						out, left = out[k:], left-k
						time.Sleep(piece * time.Second / (2 << 20))
					}
				})
				for i, failed := range []bool{tt.failed, tt.failsToo} {
					if err := <-ends[i]; errors.Is(err, ErrTimeout) != failed || !failed && err != nil {
						t.Errorf("call %d: %v after %v", i, err, time.Since(begin))
					}
				}
				if took := time.Since(begin); took < tt.least || took > tt.most {
					t.Errorf("both calls had ended after %v", took)
				}
			})
		}
		t.Run(tt.name, func(t *testing.T) { test(t, false) })
		t.Run(tt.name+", waiting", func(t *testing.T) { test(t, true) })
	}
}
