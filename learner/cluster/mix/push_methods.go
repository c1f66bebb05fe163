package mix

import (
	"context"
	"errors"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

var (
	errNotRaw    = errors.New("argument mismatch")
	errPullShape = errors.New("pull array failed")
	errPushShape = errors.New("push failed")
)

// getPullArgument handles the original Jubatus's method get_pull_argument, which returns a summary of the rows that
// this server has.
func (m *pushMixer) getPullArgument(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	if err := skipIntegerArgument(req); err != nil {
		return nil, err
	}
	return appendRaw(out, m.summarizeOwnRows(func() {}))
}

// pull handles the original Jubatus's method pull. Given a peer's summary of its rows, it returns the rows that the
// peer lacks.
func (m *pushMixer) pull(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	argument, err := rawArgument(req)
	if err != nil {
		return nil, err
	}
	rows, err := m.encodeRowsThatPeerLacks(argument, func() {})
	if err != nil {
		return nil, err
	}
	return appendRaw(out, rows)
}

// push handles the original Jubatus's method push, which adds the rows that a peer has sent to the model.
func (m *pushMixer) push(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	rows, err := rawArgument(req)
	if err != nil {
		return nil, err
	}
	if err := m.receivePushedRows(rows, func() {}); err != nil {
		return nil, err
	}
	return mpack.AppendUint(out, 0), nil
}

func (m *pushMixer) receivePushedRows(rows []byte, working func()) error {
	if err := m.addRows(rows, working); err != nil {
		return err
	}
	m.scheduler.markUpdatesShared()
	// A peer pulls before it pushes, so it has this server's rows now.
	m.backlog.noteShared()
	return nil
}

// rawArgument reads a raw argument. A missing argument is reported as an
// argument error, one of another type as a different error.
func rawArgument(req *rpc.Request) ([]byte, error) {
	args, _, err := readArguments(req, 1)
	if err != nil {
		return nil, err
	}
	b, err := args.Raw()
	if err != nil {
		return nil, errNotRaw
	}
	return b, nil
}

// summarizeOwnRows returns a summary of the rows that this server has, from which a peer can tell which rows this server
// lacks.
func (m *pushMixer) summarizeOwnRows(working func()) []byte {
	m.diffLock.Lock()
	defer m.diffLock.Unlock()
	m.Model.RLock()
	defer m.Model.RUnlock()
	working()
	b := mpack.AppendArrayHeader(nil, len(m.pushers))
	for _, p := range m.pushers {
		b = p.PullArgument(b)
	}
	return b
}

// encodeRowsThatPeerLacks returns the rows that a peer lacks. argument is that peer's summary of its rows.
func (m *pushMixer) encodeRowsThatPeerLacks(argument []byte, working func()) ([]byte, error) {
	parts, err := splitMsgpackArray(argument, len(m.pushers), errPullShape)
	if err != nil {
		return nil, err
	}
	m.diffLock.Lock()
	defer m.diffLock.Unlock()
	m.Model.RLock()
	defer m.Model.RUnlock()
	working()
	m.backlog.noteDiffSent()
	b := mpack.AppendArrayHeader(nil, len(m.pushers))
	for i, p := range m.pushers {
		r := mpack.NewReader(parts[i])
		if b, err = p.Pull(&r, b); err != nil {
			return nil, err
		}
	}
	return b, nil
}

// addRows adds diff, the rows that a peer has sent, to the model.
func (m *pushMixer) addRows(diff []byte, working func()) error {
	parts, err := splitMsgpackArray(diff, len(m.pushers), errPushShape)
	if err != nil {
		return err
	}
	if err := finite.Scan(m.Type, diff); err != nil {
		return err
	}
	m.diffLock.Lock()
	defer m.diffLock.Unlock()
	m.Model.Lock()
	defer m.Model.Unlock()
	working()
	for i, p := range m.pushers {
		r := mpack.NewReader(parts[i])
		if err := p.Push(&r); err != nil {
			return err
		}
	}
	return nil
}
