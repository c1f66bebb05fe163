package rpc

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// FuzzServerFrames sends arbitrary bytes to a connection, in pieces. The
// replies must be those that a simple parser expects.
func FuzzServerFrames(f *testing.F) {
	for _, s := range []string{
		okLabels, getLabels, nested(30), nested(31), "93 02 a5 636c656172 91 a0" + getLabels,
		"94 00 01 a6 6e6f73756368 91 a0", "dd ffffffff", "94 00 01 a1 61 91 db ffffffff", "96 00 ce ffffffff c4 01 61 80 c0 c0 c1",
		"dc 0004 00 01 a1 61 90", "93 cf 0000000000000002 a1 61 82 01 02 03 c7",
	} {
		f.Add(hexBytes(f, s), uint16(3))
	}
	f.Fuzz(func(t *testing.T, data []byte, size uint16) {
		s := NewServer(Options{MaxFrame: 1 << 20})
		defer s.Close()
		s.Handle("a", echo)
		s.Handle("e", func(_ context.Context, _ *Request, out []byte) ([]byte, error) { return out, errors.New("no") })
		s.HandleAsync("get_labels", func(_ context.Context, req *Request, reply *Reply) { reply.Send(req.Batch, req.Params) })
		client, server := net.Pipe()
		s.startConn(server, nil)
		go func() {
			for rest := data; len(rest) > 0; {
				n := min(len(rest), int(size)+1)
				if _, err := client.Write(rest[:n]); err != nil {
					break
				}
				rest = rest[n:]
			}
			// Ends the input, but keeps the other direction open: replies
			// to what has arrived are still awaited.
			s.stopReading()
		}()
		got, err := io.ReadAll(client)
		if err != nil {
			t.Fatal(err)
		}
		client.Close()
		want := expectedReplies(data)
		if bytes.HasPrefix(got, want) && s.Stats().LargeRequests == 1 {
			// The last message was announced to be large.
			if rest := got[len(want):]; bytes.Count(rest, []byte(ErrTooLarge.Error())) == 1 {
				return
			}
		}
		if !bytes.Equal(got, want) {
			t.Errorf("got  % x\nwant % x", got, want)
		}
	})
}

// FuzzSkip splits arbitrary bytes, which arrive in pieces, into messages. Some that have not
// arrived completely are skipped. That must not affect the others.
func FuzzSkip(f *testing.F) {
	for _, s := range []string{
		getLabels + okLabels, nested(30) + getLabels, nested(31), "dc 0004 00 01 a1 61 90" + getLabels + "c1",
		"94 00 01 a1 61 da 0010 00112233445566778899aabbccddeeff" + getLabels, "91 92 a2 6161 cb 0000000000000000" + getLabels,
	} {
		f.Add(hexBytes(f, s), []byte{1, 3, 0, 7}, uint8(0b0110))
	}
	f.Fuzz(func(t *testing.T, data, sizes []byte, which uint8) {
		src := &pieces{data: data, sizes: []int{1}}
		for _, n := range sizes {
			src.sizes = append(src.sizes, int(n)+1)
		}
		in := newMessageReader(DefaultMaxFrame)
		want := mpack.NewReader(data)
		skipped := false
		for i := 0; ; i++ {
			msg, err := in.next()
			if err != nil || msg == nil && in.fill(src) != nil {
				array := want.Len() > 0 && want.Kind() == mpack.Array
				if object, wantErr := want.Object(); wantErr == nil && array && !skipped {
					t.Fatalf("% x is missing; error %v", object, err)
				}
				return
			}
			if msg == nil {
				if !skipped && in.hasPartialMessage() && which>>(i%8)&1 == 1 {
					in.skipCurrentMessage()
					skipped = true
				}
				continue
			}
			if skipped {
				if _, err := want.Object(); err != nil {
					t.Fatalf("the skipped message: %v", err)
				}
				skipped = false
			}
			if object, err := want.Object(); err != nil || !bytes.Equal(object, msg) {
				t.Fatalf("got % x, want % x, %v", msg, object, err)
			}
		}
	})
}

// expectedReplies returns the expected replies to data.
func expectedReplies(data []byte) (out []byte) {
	in := mpack.NewReader(data)
	for in.Len() > 0 {
		if in.Kind() != mpack.Array {
			return out
		}
		msg, err := in.Object()
		if err != nil || len(msg) > 1<<20 {
			return out
		}
		r := mpack.NewReader(msg)
		n, _ := r.ArrayHeader()
		var el [][]byte
		for range n {
			o, _ := r.Object()
			el = append(el, o)
		}
		typ, id := uint32(0), uint32(0)
		if n > 0 {
			r = mpack.NewReader(el[0])
			if typ, err = r.Uint32(); err != nil || typ == 1 || typ > 2 {
				return out
			}
			el = el[1:]
		}
		if typ == 0 && len(el) > 0 {
			r = mpack.NewReader(el[0])
			if id, err = r.Uint32(); err != nil {
				return out
			}
			el = el[1:]
		}
		if len(el) == 0 {
			return out
		}
		r = mpack.NewReader(el[0])
		method, err := r.String()
		if err != nil {
			return out
		}
		params := []byte{0xc0}
		if len(el) > 1 {
			params = el[1]
		}
		if typ == 2 {
			continue
		}
		out = appendResponseHeader(out, id)
		switch method {
		case "a", "get_labels":
			out = append(append(out, 0xc0), params...)
		case "e":
			out = append(out, "\xa2no\xc0"...)
		default:
			out = mpack.AppendRaw(append(out, 1), method)
		}
	}
	return out
}
