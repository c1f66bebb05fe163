package up

import (
	"errors"
	"fmt"
	"net"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/addresses"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/programs"
)

// This file finds the address at which other machines reach this one.

// givenAddress returns the address in the options, or "".
func (r *run) givenAddress() (address string, err error) {
	if address = strings.ToLower(r.advertise); r.address != "" {
		address, err = programs.Address(r.address)
	}
	if strings.ContainsAny(address, "_,/ []") {
		return "", fmt.Errorf("%q cannot be the address of a machine: it is an IP address, or a host name without underscores", address)
	}
	return address, err
}

// located returns the machine with the address at which others reach it: the address in the options, the previous
// one if the machine still has it, or else the best one. note is a remark on that choice for the user, or empty.
func (r *run) located(before string) (m coordination.Machine, note string, err error) {
	m = *r.machine
	given, err := r.givenAddress()
	if err != nil {
		return m, "", err
	}

	if given != "" {
		m.Advertised = r.advertise != "" || net.ParseIP(given) == nil
		m.ListensOnAll = m.ListensOnAll && given == m.Address
		m.Address = given
		return m, "", nil
	}
	if m.Advertised && before == m.Address {
		return m, "", nil
	}

	own, err := addresses.Read()
	if err != nil {
		return m, "", err
	}
	if own.Has(before) {
		m.ListensOnAll = m.ListensOnAll && before == m.Address
		m.Address = before
		return m, "", nil
	}

	choice, err := own.Choose()
	if err != nil {
		return m, "", err
	}
	note = choice.Note()
	if before != "" && before == m.Address {
		note = strings.TrimSpace(fmt.Sprintf("This machine no longer has the address %s, and moves to %s. %s", before, choice.IP(), note))
	}

	m.Address = choice.IP()
	m.Advertised = false
	m.ListensOnAll = !isFirst(m.Address) && !choice.Prefix.Addr().IsLoopback()
	return m, note, nil
}

// isFirst reports whether an address is the default of the original's programs.
func isFirst(address string) bool {
	first, err := programs.Address("")
	return err == nil && address == first
}

// explainLoss returns why a start has failed. That is the loss of the machine's address if its processes or the
// options still use it, and otherwise cause. before describes the machine as of its last start.
func (r *run) explainLoss(before coordination.Machine, cause error) error {
	host := addresses.ThisHost()
	node := addresses.NodeOf(before)
	inUse := host.Runs(node) || r.address == before.Address

	if loss := host.LossOfNode(node); loss != nil && inUse {
		return errors.New(loss.String())
	}
	return cause
}
