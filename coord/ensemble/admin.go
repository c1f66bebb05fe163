package ensemble

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// This file inspects and changes an ensemble for an operator.

// Survey is the result of asking every slot (an address that can host an etcd member) of an ensemble for its state.
type Survey struct {
	// Answers has the state that was reported at each address. Addresses that did not answer are missing.
	Answers map[string]*Answer

	// Asked lists all addresses that were asked for their state, in sorted order.
	Asked []string

	// Ensemble is the state of the ensemble. It is nil if no member reports a majority.
	Ensemble *Ensemble

	certs *cert.Folder

	// failures has the error for each address that did not answer.
	failures map[string]error
}

// Look asks the slots in list for their state, and all other slots that their answers mention. Before it concludes that
// there is no majority, it retries the requests that have timed out, because the machines may only be busy.
func Look(ctx context.Context, certs *cert.Folder, list []Slot) *Survey {
	client := newSlotHTTPClient(certs, false)
	defer client.CloseIdleConnections()

	s := surveySlots(ctx, client, sortedAddresses(list))
	s.certs = certs
	return s
}

func surveySlots(ctx context.Context, client *http.Client, addresses []string) *Survey {
	s := &Survey{Answers: make(map[string]*Answer), failures: make(map[string]error)}
	s.fetchStatesOfAllKnownSlots(ctx, client, addresses)

	if s.Ensemble == nil {
		late := slices.DeleteFunc(slices.Clone(s.Asked), func(address string) bool { return !os.IsTimeout(s.failures[address]) })
		s.fetchStatesOfAllKnownSlots(ctx, client, late)
	}
	return s
}

// fetchStatesOfAllKnownSlots fetches the state of the slots at the given addresses, and then that of any new slots that
// their answers mention. It adds the results to s.
func (s *Survey) fetchStatesOfAllKnownSlots(ctx context.Context, client *http.Client, asking []string) {
	for len(asking) > 0 {
		answers, failures := fetchSlotStatesAndErrors(ctx, client, asking)
		maps.Copy(s.Answers, answers)
		maps.Copy(s.failures, failures)
		s.Asked = slices.Compact(parseAndSortAddresses(slices.Concat(s.Asked, asking)))
		asking = nil
		for _, a := range s.Answers {
			for _, address := range a.mentionedSlots() {
				if !slices.Contains(s.Asked, address) && !slices.Contains(asking, address) {
					asking = append(asking, address)
				}
			}
		}
	}
	for _, address := range s.Asked {
		if a := s.Answers[address]; a != nil && a.Member != nil && a.Member.Ensemble.Serves {
			s.Ensemble = &a.Member.Ensemble
			break
		}
	}
}

// mentionedSlots returns the addresses that should have members according to a: those in the membership file on its
// disk, and those that its running member reports.
func (a *Answer) mentionedSlots() (addresses []string) {
	if a.Record != nil {
		addresses = append(addresses, a.Record.Wanted...)
	}
	if a.Member != nil {
		addresses = append(addresses, a.Member.Ensemble.desiredMemberSlots()...)
	}
	return addresses
}

var (
	errNoMajority = errors.New("no majority of the members answers; see jubatus cluster check")
	errNotOpen    = errors.New("the ensemble is not complete yet; see jubatus cluster check")
)

// Change adds slots to the list of those that should have a voting member, and removes others from it. The ensemble
// then adds and removes members by itself, until Settled reports true. Change returns an error if the ensemble would
// lose its majority.
func (s *Survey) Change(ctx context.Context, add, remove []Slot) error {
	if s.Ensemble == nil {
		return errNoMajority
	}
	added, removed := sortedAddresses(add), sortedAddresses(remove)
	wanted, err := s.planChange(added, removed)
	if err != nil || slices.Equal(wanted, s.Ensemble.Wanted) && s.Ensemble.Voters == 0 {
		return err
	}
	return s.writeThroughVoter(ctx, func(ctx context.Context, c *ensembleClient) error {
		if err := c.compareAndSwapDesiredVoters(ctx, s.Ensemble.Wanted, wanted, s.Ensemble.slotEligibilityUpdateOps(added, removed)...); err != nil {
			return fmt.Errorf("change the list of members: %w", err)
		}
		return nil
	})
}

// writeThroughVoter calls f with a client of one voter after the other, until a voter accepts the calls that f makes.
// Without certificates, only a voter on this machine accepts them. That voter may be missing from the survey s, for
// example because of an election at that time. So if all voters refuse, the slots are asked for their state again, a
// few times, to find it.
func (s *Survey) writeThroughVoter(ctx context.Context, f func(ctx context.Context, c *ensembleClient) error) error {
	const surveys, pause = 5, 500 * time.Millisecond
	voters := voterSlotsInTouchWithQuorum(s.Answers, s.Ensemble.ID)
	err := s.callWithVoterFailover(ctx, voters, f)
	for n := 1; status.Code(err) == codes.PermissionDenied; n++ {
		if len(voters) >= len(s.Ensemble.voters()) || n == surveys || ctx.Err() != nil {
			return fmt.Errorf("members accept changes only from their own machines: run this on one of %s", String(voters))
		}
		time.Sleep(pause)
		late := slices.DeleteFunc(voterSlotsInTouchWithQuorum(Ask(ctx, s.certs, s.Asked), s.Ensemble.ID), func(v Slot) bool { return slices.Contains(voters, v) })
		voters = append(voters, late...)
		if len(late) > 0 {
			err = s.callWithVoterFailover(ctx, late, f)
		}
	}
	return err
}

// callWithVoterFailover calls f with a client of each of voters in turn. It moves on to the next voter only if f fails
// with the code Unavailable or PermissionDenied, and returns the last result.
func (s *Survey) callWithVoterFailover(ctx context.Context, voters []Slot, f func(ctx context.Context, c *ensembleClient) error) error {
	err := errNoMajority
	for _, slot := range voters {
		c, failed := connectToMembers(s.certs, slot)
		if failed != nil {
			return failed
		}
		limited, cancel := context.WithTimeout(ctx, changeTimeout)
		err = f(limited, c)
		cancel()
		c.Close()
		if code := status.Code(err); code != codes.PermissionDenied && code != codes.Unavailable {
			return err
		}
	}
	return err
}

// planChange returns the addresses that should have voters after adding those in add and removing those in remove. It
// returns an error if the ensemble could not safely change its members to match that list.
func (s *Survey) planChange(add, remove []string) ([]string, error) {
	e := s.Ensemble
	if !e.Open {
		return nil, errNotOpen
	}
	for _, address := range remove {
		if !e.shouldHaveVoterAt(address) && e.Voters == 0 {
			return nil, fmt.Errorf("%s is not a member; the members are %s", address, joinAddresses(e.Wanted))
		}
	}
	wanted := slices.DeleteFunc(slices.Clone(e.Wanted), func(w string) bool { return slices.Contains(remove, w) })
	for _, address := range add {
		if !slices.Contains(wanted, address) {
			wanted = append(wanted, address)
		}
	}
	if e.Voters > 0 && len(wanted) > max(e.Voters, len(e.Wanted)) {
		return nil, fmt.Errorf("the ensemble has %d members, and takes others when it needs them; "+
			"to choose one yourself: jubatus cluster replace OLD NEW; to have more: jubatus cluster voters", e.Voters)
	}
	if len(wanted) == 0 {
		return nil, errors.New("the last member cannot be removed")
	}
	if _, err := ParseSlots(joinAddresses(wanted)); err != nil {
		return nil, err
	}
	var stay, up, gone []string
	for _, v := range e.voters() {
		runs := s.Answers[v.Address].runsMember(v.ID)
		switch {
		case slices.Contains(wanted, v.Address) && runs:
			up = append(up, v.Address)
			fallthrough
		case slices.Contains(wanted, v.Address):
			stay = append(stay, v.Address)
		default:
			gone = append(gone, v.Address)
		}
	}
	// Most of the voters that stay must be running. If none stays, there is nothing to check, because the new members
	// join before the old ones are removed.
	if len(gone) > 0 && len(stay) > 0 && 2*len(up) <= len(stay) {
		return nil, fmt.Errorf("without %s there would be no majority: of %s only %d answer", joinAddresses(gone), joinAddresses(stay), len(up))
	}
	return parseAndSortAddresses(wanted), nil
}

// encryptTimeout is the timeout for switching one member to TLS. The others may have
// to connect to it again first.
const encryptTimeout = 5 * time.Second

// Encrypt makes the members of an ensemble use TLS, and refuse all connections
// without it. Each must have been started with certificates.
func (s *Survey) Encrypt(ctx context.Context) error {
	switch {
	case s.certs == nil:
		return errors.New("this needs the cluster's certificates: --tls")
	case s.Ensemble == nil:
		return errNoMajority
	}
	var lacking []string
	for _, m := range s.Ensemble.Members {
		// The members were asked over TLS only, so one that has answered is ready for TLS.
		if !s.Answers[m.Address].runsMember(m.ID) {
			lacking = append(lacking, m.Address)
		}
	}
	if len(lacking) > 0 {
		return fmt.Errorf("no answer with TLS from %s: first restart all processes with --tls and --insecure", joinAddresses(lacking))
	}
	c, err := connectToMembers(s.certs, voterSlotsInTouchWithQuorum(s.Answers, s.Ensemble.ID)...)
	if err != nil {
		return err
	}
	defer c.Close()
	for _, m := range s.Ensemble.Members {
		ctx, cancel := context.WithTimeout(ctx, encryptTimeout)
		_, err := c.MemberUpdate(ctx, uint64(m.ID), []string{peerURL(m.Peer, true)})
		cancel()
		if err != nil {
			return fmt.Errorf("switch %s to TLS: %w", m.Address, err)
		}
	}
	return nil
}

// Settled reports whether the members match the desired membership: each address in Ensemble.Wanted has a voter, and no
// member is still to be removed. If not, the result missing says what remains to be done.
func (s *Survey) Settled() (settled bool, missing string) {
	e := s.Ensemble
	if e == nil {
		return false, errNoMajority.Error()
	}
	var reasons []string
	for _, w := range e.Wanted {
		members := e.membersAt(w)
		switch {
		case slices.ContainsFunc(members, func(m Member) bool { return !m.Learner }):
		case s.Answers[w] == nil:
			reasons = append(reasons, w+" does not answer")
		default:
			reasons = append(reasons, w+" is joining")
		}
	}
	for _, m := range e.Members {
		if !e.shouldHaveMemberAt(m.Address) {
			reasons = append(reasons, m.Address+" is being removed")
		}
	}
	return len(reasons) == 0, strings.Join(reasons, ", ")
}
