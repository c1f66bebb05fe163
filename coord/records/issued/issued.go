// Package issued reads a cluster's list of certificates, which package visor/enroll writes.
//
// The list is also the record of the cluster's machines. A machine gets its entry and its name when it joins. It belongs
// to the cluster until that name is revoked, even if its address changes or its certificate expires.
package issued

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// RevokedPath has a node for the name of each machine or client that was removed.
const RevokedPath = coord.Root + "/access/revoked"

// Certificate describes the latest certificate that was issued for a name.
type Certificate struct {
	Name    string    `json:"-"`
	Role    string    `json:"role"`
	Address string    `json:"address,omitempty"` // only set for a machine
	Expires time.Time `json:"expires"`
	Revoked bool      `json:"-"`
}

// Expired reports whether the certificate's lifetime is over.
func (c Certificate) Expired(now time.Time) bool { return !now.Before(c.Expires) }

// IsMachine reports whether the certificate is that of a machine which has not been removed.
func (c Certificate) IsMachine() bool { return c.Role == cert.Node && !c.Revoked }

// List returns all certificates by name, including expired and revoked ones.
func List(ctx context.Context, c coord.Coordinator) ([]Certificate, error) {
	entries, err := c.List(ctx, cert.CertificatesPath, nil)
	if err != nil {
		return nil, fmt.Errorf("list certificates: %w", err)
	}
	revoked, err := c.Children(ctx, RevokedPath)
	if err != nil {
		return nil, fmt.Errorf("list certificates: %w", err)
	}

	var all []Certificate
	for _, e := range entries {
		one := Certificate{Name: e.Name, Revoked: slices.Contains(revoked, e.Name)}
		if err := json.Unmarshal(e.Data, &one); err != nil {
			return nil, fmt.Errorf("list certificates: %s: %w", e.Name, err)
		}
		all = append(all, one)
	}
	return all, nil
}

// HasMachine reports whether the machine with a name has joined, and has not been removed.
func HasMachine(ctx context.Context, c coord.Coordinator, name string) (bool, error) {
	all, err := List(ctx, c)
	return slices.ContainsFunc(all, func(one Certificate) bool { return one.Name == name && one.IsMachine() }), err
}
