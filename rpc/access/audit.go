package access

import (
	"encoding/json"
	"net"
	"os"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// maxText is the number of bytes of a text in the audit file, such as an error.
const maxText = 500

// maxList is like maxText for texts that can list many models or files.
const maxList = 2000

// Audit is a file with a line of JSON for each refusal, and each call or command by which an
// administrator could change or stop something.
type Audit struct {
	path string
	mu   sync.Mutex
	file *os.File
}

// OpenAudit opens or creates the file, which only its owner can read.
func OpenAudit(path string) (*Audit, error) {
	a := &Audit{path: path}
	return a, a.Reopen()
}

// Reopen opens the file again, after it was renamed.
func (a *Audit) Reopen() error {
	file, err := os.OpenFile(a.path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.file != nil {
		a.file.Close()
	}
	a.file = file
	return nil
}

// Close closes the file.
func (a *Audit) Close() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.file.Close()
}

// Event is a line of an audit file.
type Event struct {
	Time    time.Time `json:"time"`
	Peer    string    `json:"peer"` // empty for a command
	Name    string    `json:"name"` // the name in the caller's certificate or token
	Role    string    `json:"role"`
	Method  string    `json:"method"` // the method, or a command such as "model delete"
	Allowed bool      `json:"allowed"`
	Error   string    `json:"error,omitempty"` // why the call failed or was refused
	Model   string    `json:"model,omitempty"`

	// Forwarded is set for a call that a proxy has made for a client.
	Forwarded bool `json:"forwarded,omitempty"`

	// Only commands have the remaining fields.
	Subject   string `json:"subject,omitempty"` // the model, machine, token or certificate
	Arguments string `json:"arguments,omitempty"`
	User      string `json:"user,omitempty"`
	Host      string `json:"host,omitempty"`
	ID        string `json:"id,omitempty"` // the same in the files of all machines
}

// CallEvent returns the event of a call that ends now. failure may be nil.
func CallEvent(from net.Addr, c cert.Caller, method string, allowed bool, failure error) Event {
	e := Event{Time: time.Now().UTC(), Peer: Text(from), Name: c.Name, Role: c.Role, Method: method, Allowed: allowed}
	if failure != nil {
		e.Error = failure.Error()
	}
	return e
}

// Printable returns the event with texts of limited length, and without control characters.
func (e Event) Printable() Event {
	for _, text := range []*string{&e.Peer, &e.Name, &e.Role, &e.Method, &e.Error, &e.User, &e.Host, &e.ID} {
		*text = activity.Visible(*text, maxText)
	}
	for _, list := range []*string{&e.Model, &e.Subject, &e.Arguments} {
		*list = activity.Visible(*list, maxList)
	}
	return e
}

func (a *Audit) write(from net.Addr, c cert.Caller, method string, allowed bool, failure error) error {
	return a.Append(CallEvent(from, c, method, allowed, failure))
}

// Append writes a line.
func (a *Audit) Append(e Event) error {
	line, err := json.Marshal(e.Printable())
	if err != nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	_, err = a.file.Write(append(line, '\n'))
	return err
}
