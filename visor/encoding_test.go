package visor

import (
	"strings"
	"testing"
	"time"
)

// The bytes are those of release 1.4.0. A text of 32 bytes is the shortest for which the original lacks today's encoding.
func TestEncodingIsUnchanged(t *testing.T) {
	long := strings.Repeat("x", 32)
	const encodedLong = "\xda\x00\x20xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"
	const options = "\xcd\x23\xef\xa0\xa0\xff\x0a\x0a\x02\xa0\xa0\xa0\xa0" + encodedLong + "\xa0\xa0\xa9localhost\x10\xcd\x02\x00\xaclinear_mixer\xc2\xc2"
	o := DefaultStartOptions()
	o.DataDir = long
	o.Timeout = -1
	withIntervals := o
	withIntervals.Intervals = true
	child := Child{Program: "p", Type: "t", Name: "n", ID: "i", Port: 1, PID: 2, State: Running, Restarts: 3, Started: time.Unix(4, 0), Output: long}
	for _, test := range []struct {
		got  []byte
		want string
	}{
		{AppendStart(nil, "t", 200, o), "\x93\xa1t\xcc\xc8\xdc\x00\x14" + options},
		{withIntervals.Append([]byte("before")), "before\xdc\x00\x15" + options + "\xc3"},
		{AppendStop(nil, long, 1), "\x92" + encodedLong + "\x01"},
		{AppendServer(nil, ""), "\x91\xa0"},
		{child.append(nil), "\x8c\xa7program\xa1p\xa4type\xa1t\xa4name\xa1n\xa2id\xa1i\xa4port\xa11\xa3pid\xa12\xa5state\xa7running" +
			"\xa8restarts\xa13\xa7started\xa14\xa7adopted\xa5false\xa5error\xa0\xa6output" + encodedLong},
	} {
		if string(test.got) != test.want {
			t.Errorf("got  %q\nwant %q", test.got, test.want)
		}
	}
}
