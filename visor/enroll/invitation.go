package enroll

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/coord"
)

// InvitationLifetime is how long a machine can join with an invitation.
const InvitationLifetime = time.Hour

// DefaultPort is the port of agents.
const DefaultPort = 9198

// partSize is the size of the two parts of an invitation's token.
const partSize = 16

// encoding makes tokens that are selected by a double click and survive any shell.
var encoding = base32.NewEncoding("abcdefghijkmnpqrstuvwxyz23456789").WithPadding(base32.NoPadding)

// Invitation is what a machine needs to join a cluster: the address of an agent and a
// token. The token lets the agent recognize the machine, and the machine the cluster.
type Invitation struct {
	Addr      string // host:port
	secret    [partSize]byte
	authority [partSize]byte // prefix of the hash of the authority's certificate
	shared    string         // shared secret that replaces the token; see SharedInvitation
}

// NewInvitation returns an invitation to the cluster with this authority. It is valid
// when it is in the tree, see Store.
func NewInvitation(addr string, authority []byte) Invitation {
	i := Invitation{Addr: addr, authority: hashOf(authority)}
	rand.Read(i.secret[:]) //nolint:errcheck // never fails
	return i
}

func hashOf(authority []byte) (part [partSize]byte) {
	sum := sha256.Sum256(authority)
	copy(part[:], sum[:])
	return part
}

// ParseInvitation parses the text of an invitation, ADDRESS/TOKEN.
func ParseInvitation(text string) (i Invitation, err error) {
	// The printed command has quotes around an IPv6 address. A shell that runs $(jubatus cert token) passes them on.
	addr, token, ok := strings.Cut(strings.Trim(text, "'"), "/")
	if !ok {
		return i, errors.New("an invitation has the form ADDRESS/TOKEN")
	}
	decoded, err := encoding.DecodeString(token)
	if err != nil || len(decoded) != 2*partSize {
		return i, errors.New("the token is not complete")
	}
	copy(i.secret[:], decoded)
	copy(i.authority[:], decoded[partSize:])
	if _, _, err := net.SplitHostPort(addr); err != nil {
		addr = net.JoinHostPort(strings.Trim(addr, "[]"), strconv.Itoa(DefaultPort))
	}
	if host, port, err := net.SplitHostPort(addr); err != nil || host == "" || port == "" {
		return i, errors.New("the address is not HOST:PORT")
	}
	i.Addr = addr
	return i, nil
}

// String returns the text that ParseInvitation parses.
func (i Invitation) String() string {
	return i.Addr + "/" + encoding.EncodeToString(append(i.secret[:], i.authority[:]...))
}

// To reports whether the invitation is to the cluster with this authority.
func (i Invitation) To(authority []byte) bool { return hashOf(authority) == i.authority }

// errInvitation deliberately does not reveal why a token was refused.
var errInvitation = errors.New("the token is not valid, has expired, or was used: make another one with \"jubatus cert token\" on a machine of the cluster")

// invitationPath returns the node of an invitation. Only the hash of its secret is stored.
func invitationPath(secret []byte) string {
	hash := sha256.Sum256(secret)
	return invitationsPath + "/" + hex.EncodeToString(hash[:])
}

// usedPath returns the node that exists once an invitation was used.
func usedPath(invitation string) string { return invitation + "/used" }

// Store makes an invitation valid for a time. It deletes those that have expired.
func (i Invitation) Store(ctx context.Context, c coord.Coordinator, lifetime time.Duration) error {
	old, err := c.List(ctx, invitationsPath, nil)
	if err != nil {
		return fmt.Errorf("invite a machine: %w", err)
	}
	for _, o := range old {
		if _, valid := expiry(o.Data, time.Now()); valid {
			continue
		}
		path := invitationsPath + "/" + o.Name
		if err := errors.Join(c.Delete(ctx, usedPath(path)), c.Delete(ctx, path)); err != nil {
			return fmt.Errorf("invite a machine: %w", err)
		}
	}
	if err := coord.CreateDirs(ctx, c, coord.Root, accessPath, invitationsPath); err != nil {
		return fmt.Errorf("invite a machine: %w", err)
	}
	text := time.Now().Add(lifetime).UTC().Format(time.RFC3339)
	if _, err := c.Create(ctx, invitationPath(i.secret[:]), []byte(text), coord.Persistent); err != nil {
		return fmt.Errorf("invite a machine: %w", err)
	}
	return nil
}

func expiry(data []byte, now time.Time) (time.Time, bool) {
	end, err := time.Parse(time.RFC3339, string(data))
	return end, err == nil && now.Before(end)
}

// use consumes an invitation. Only the first machine, identified by its certificate request, succeeds. It may retry the call.
func use(ctx context.Context, c coord.Coordinator, secret, request []byte) error {
	path := invitationPath(secret)
	node, err := c.Get(ctx, path)
	if errors.Is(err, coord.ErrNoNode) {
		return errInvitation
	}
	if err != nil {
		return err
	}
	if _, valid := expiry(node.Data, time.Now()); !valid {
		return errInvitation
	}
	hash := sha256.Sum256(request)
	text := hex.AppendEncode(nil, hash[:])
	switch _, err := c.Create(ctx, usedPath(path), text, coord.Persistent); {
	case err == nil:
		return nil
	case !errors.Is(err, coord.ErrExists):
		return err
	}
	// Releases up to 1.4.0 store the hash in binary.
	if node, err = c.Get(ctx, usedPath(path)); err != nil || !bytes.Equal(node.Data, text) && !bytes.Equal(node.Data, hash[:]) {
		return errors.Join(err, errInvitation)
	}
	return nil
}
