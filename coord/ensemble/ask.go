package ensemble

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// slotPath is the HTTP path, on etcd's client port, that serves a slot's state as an Answer. It is served whether or
// not the slot's etcd member runs.
const slotPath = "/jubatus/slot"

// fetchSlotStateTimeout is the timeout for asking another machine for the state of its etcd member. It exceeds
// quorumReadTimeout, which that member may need to answer.
const fetchSlotStateTimeout = quorumReadTimeout + 500*time.Millisecond

// maxAnswerBytes is the largest size of an Answer that is read.
const maxAnswerBytes = 1 << 20

// connectTimeout is the timeout for connecting to another slot. It is short because the slots are polled before each
// decision. An address that no longer belongs to any machine delays every decision by this timeout.
const connectTimeout = 400 * time.Millisecond

// newSlotHTTPClient returns an HTTP client for polling the state of slots. It uses TLS unless certs is nil. With certs,
// insecure lets it also reach slots that have no TLS.
func newSlotHTTPClient(certs *cert.Folder, insecure bool) *http.Client {
	dial := etcd.Dialer(certs, insecure, connectTimeout)
	return &http.Client{Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, addr string) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, fetchSlotStateTimeout) // the limit also covers the TLS handshake
			defer cancel()
			return dial(ctx, addr)
		},
		IdleConnTimeout: 5 * time.Second,
	}}
}

// Process identifies the Jubatus process that hosts a slot, which means that it starts and supervises the etcd member
// there.
type Process struct {
	Program string    `json:"program"`
	PID     int       `json:"pid"`
	Since   time.Time `json:"since"` // when it became the member's host
}

// Ask fetches the state of the slots at addresses, and returns it by address. Each slot is asked directly, which also
// works while the ensemble has no majority. Slots that do not answer are missing in the result.
func Ask(ctx context.Context, certs *cert.Folder, addresses []string) map[string]*Answer {
	client := newSlotHTTPClient(certs, false)
	defer client.CloseIdleConnections()
	return fetchSlotStates(ctx, client, addresses)
}

func fetchSlotStates(ctx context.Context, client *http.Client, addresses []string) map[string]*Answer {
	answers, _ := fetchSlotStatesAndErrors(ctx, client, addresses)
	return answers
}

// fetchSlotStatesAndErrors asks the slots at addresses for their state, and returns an Answer or an error for each
// address.
func fetchSlotStatesAndErrors(ctx context.Context, client *http.Client, addresses []string) (map[string]*Answer, map[string]error) {
	ctx, cancel := context.WithTimeout(ctx, fetchSlotStateTimeout)
	defer cancel()
	answers := make(map[string]*Answer, len(addresses))
	failures := make(map[string]error)
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, address := range addresses {
		wg.Go(func() {
			a, err := fetchSlotState(ctx, client, address, "")

			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failures[address] = err
			} else {
				answers[address] = a
			}
		})
	}
	wg.Wait()
	return answers, failures
}

// fetchLastLogPosition returns the end of the write-ahead log that is stored at address.
func fetchLastLogPosition(ctx context.Context, certs *cert.Folder, address string) (logPosition, error) {
	client := newSlotHTTPClient(certs, false)
	defer client.CloseIdleConnections()
	a, err := fetchSlotState(ctx, client, address, "?log")
	if err == nil && a.Log == nil {
		err = errors.New("the log cannot be read")
	}
	if err != nil {
		return logPosition{}, err
	}
	return *a.Log, nil
}

func fetchSlotState(ctx context.Context, client *http.Client, address, query string) (*Answer, error) {
	slot, err := parseSlot(address)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+slot.Addr()+slotPath+query, nil)
	if err != nil {
		return nil, err
	}
	resp, err := client.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("status %s", resp.Status)
	}
	a := &Answer{}
	if err := json.NewDecoder(io.LimitReader(resp.Body, maxAnswerBytes)).Decode(a); err != nil {
		return nil, err
	}
	if a.Address != address {
		return nil, fmt.Errorf("%s answers at %s", a.Address, address)
	}
	return a, nil
}

// certExpiry returns when the certificate in certs expires, or the zero time if certs is nil.
func certExpiry(certs *cert.Folder) time.Time {
	if certs == nil {
		return time.Time{}
	}
	return certs.Certificate().NotAfter
}

// newSlotStateHandler returns a handler that serves the result of the function answer. It adds the last position of the
// write-ahead log in f only if the query has "log", since that requires reading the whole log.
func newSlotStateHandler(f memberFolder, answer func(context.Context) Answer) http.Handler {
	// Only one request reads the log at a time, because that takes megabytes of memory.
	var reading sync.Mutex
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		a := answer(r.Context())
		if r.URL.Query().Has("log") {
			reading.Lock()
			end, err := readLastLogPosition(f.dataDir())
			reading.Unlock()
			if err == nil {
				a.Log = &end
			}
		}
		text, err := json.Marshal(a)
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(text) // fails if the client has disconnected
	})
}

// programName returns the name of the program with the command line args. That is the name of its file or, if the file
// is named jubatus, the subcommand.
func programName(args []string) string {
	if len(args) == 0 {
		return ""
	}
	name := filepath.Base(args[0])
	if name == "jubatus" && len(args) > 1 {
		return args[1]
	}
	return name
}

// describeThisProcess returns the program name and process id of this process, with the current time as Since.
func describeThisProcess() Process {
	return Process{Program: programName(os.Args), PID: os.Getpid(), Since: time.Now()}
}
