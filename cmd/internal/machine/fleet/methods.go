package fleet

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/configs"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file has both sides of the methods that agents of "jubatus up" offer to other nodes.
const (
	methodPut   = "put_source"   // arguments: file, offset, part, whether it is the last part
	methodCheck = "check_config" // arguments: type, configuration
)

const (
	callLimit = time.Minute // a disk may take that long to sync a large file
	partSize  = 512 << 10   // half of what an agent accepts in a call
)

// Handle adds the methods to an agent's server.
func Handle(s *rpc.Server, files wanted.Files) {
	s.Handle(methodPut, func(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		var file string
		var offset int64
		var part []byte
		var last bool
		if err := decode(req, &file, &offset, &part, &last); err != nil {
			return out, err
		}
		return mpack.AppendNil(out), files.Append(file, offset, part, last)
	})
	s.Handle(methodCheck, func(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		var typ string
		var text []byte
		if err := decode(req, &typ, &text); err != nil {
			return out, err
		}
		if _, err := configs.Check(typ, text); err != nil {
			return mpack.AppendRaw(out, err.Error()), nil
		}
		return mpack.AppendRaw(out, ""), nil
	})
}

func decode(req *rpc.Request, fields ...any) error {
	r := mpack.NewReader(req.Params)
	d := mpack.Decode(&r)
	d.Tuple(fields...)
	return d.Err()
}

// Upload gives a file to one of the machines that stay, this one if possible, and returns it as a source.
func (n Network) Upload(ctx context.Context, r wanted.Record, machines []wanted.Machine, content io.ReaderAt) (_ *wanted.Source, err error) {
	machines = r.Staying(machines)
	if i := slices.IndexFunc(machines, func(m wanted.Machine) bool { return m.Name == n.Self() && !m.Degraded }); i > 0 {
		machines[0], machines[i] = machines[i], machines[0]
	}
	for _, m := range machines {
		file := rand.Text()
		failed := n.put(ctx, m.Agent, file, content)
		if failed == nil {
			return &wanted.Source{File: file, Machine: m.Name}, nil
		}
		err = errors.Join(err, fmt.Errorf("the machine %s cannot store the file: %w", m.Name, failed))
	}
	return nil, errors.Join(err, errors.New("nothing was changed"))
}

func (n Network) put(ctx context.Context, agent, file string, content io.ReaderAt) error {
	c, part := n.client(agent), make([]byte, partSize)
	defer c.Close()
	for offset := int64(0); ; offset += partSize {
		size, end := content.ReadAt(part, offset)
		if end != nil && !errors.Is(end, io.EOF) {
			return end
		}
		if _, err := c.CallArgs(ctx, methodPut, file, offset, part[:size], end != nil); err != nil || end != nil {
			return err
		}
	}
}

// CheckConfig returns an error if a machine is certain to refuse a valid configuration for a model.
func (n Network) CheckConfig(ctx context.Context, c coord.Coordinator, m wanted.Model, text string) error {
	machines, err := wanted.Machines(ctx, c)
	if err != nil {
		return err
	}
	for _, machine := range machines {
		if m.Machines[machine.Name] == 0 {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, RequestLimit)
		reason := n.Rejection(ctx, machine.Agent, m.Type, text)
		cancel()
		if reason != "" {
			return fmt.Errorf("nothing was changed, because the servers on the machine %s could not start: %s", machine.Name, reason)
		}
	}
	return nil
}

// Rejection returns why the servers of a machine could not use a configuration, such as a dictionary that
// they cannot read. It is empty if they can, or if the machine does not say.
func (n Network) Rejection(ctx context.Context, agent, typ, text string) string {
	result, err := n.Call(ctx, agent, methodCheck, typ, text)
	if err != nil {
		return ""
	}
	r := mpack.NewReader(result)
	return mpack.Decode(&r).String()
}
