package account

import (
	"errors"
	"net"
	"os"
	"testing"
)

func TestHiddenAccounts(t *testing.T) {
	const initial, rootless = "         0          0 4294967295\n", "0 1000 1\n1 100000 65536\n"
	for _, test := range []struct {
		uidMap, overflow string
		uid              uint64
		want             bool
	}{
		{initial, "65534\n", nobody, false},
		{"0 0 1000\n1000 1000 4294966295\n", "65534\n", nobody, false},
		{rootless, "65534\n", nobody, true},
		{rootless, "65534\n", 1000, false},
		{rootless, "1000\n", 1000, true},
		{rootless, "", nobody, true},
		{"", "65534\n", nobody, true},
	} {
		if got := parseNamespace(test.uidMap, test.overflow).hides(test.uid); got != test.want {
			t.Errorf("%+v: got %v", test, got)
		}
	}
}

func TestOwnIDStandsForOtherAccounts(t *testing.T) {
	defer func(own func() namespace) { ownNamespace = own }(ownNamespace)
	ownNamespace = func() namespace { return namespace{overflow: uint64(os.Geteuid())} }

	_, server := connect(t, listen(t, "127.0.0.1:0"), net.Dialer{})
	if err := Verify(server); !errors.Is(err, errUnmapped) {
		t.Errorf("got %v", err)
	}
}
