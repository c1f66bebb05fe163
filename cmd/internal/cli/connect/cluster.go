package connect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
)

// ClusterFlags returns the options for the location of a cluster.
func ClusterFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "cluster", Usage: "`HOST:PORT,...` of the members; default: " + coordination.ClusterVariable + ", or the cluster of this machine"},
		&cli.StringFlag{Name: "tls", Usage: "`DIR` with certificates; default: " + coordination.TLSVariable + ", or those of \"jubatus up\""},
	}
}

// DryRun is the name of the option with which a command changes nothing, and so is not audited.
const DryRun = "dry_run"

// ClusterOptions are the values of ClusterFlags, without their defaults.
type ClusterOptions struct{ Cluster, TLS string }

// ClusterOptionsOf returns the values of a command's ClusterFlags.
func ClusterOptionsOf(c *cli.Context) ClusterOptions {
	return ClusterOptions{Cluster: c.String("cluster"), TLS: c.String("tls")}
}

// Cluster is a coordination service, with the certificates for it and its servers.
type Cluster struct {
	coordination.Location
	Slots []ensemble.Slot // nil for ZooKeeper

	// Own is this machine if the command uses its cluster by default, and nil if the user has named a cluster.
	Own *coordination.Machine

	tool     coordination.Tool
	auditing *auditing // nil if the command is not audited
}

var errNoCluster = errors.New(`this machine is in no cluster: start "jubatus up", or say where the cluster is, with --cluster HOST:PORT,... or ` +
	coordination.ClusterVariable + `. Run this as the same user as "jubatus up"`)

// FindCluster returns the cluster of ClusterFlags or the environment, or else that of this machine.
// It opens the certificates, but no connection.
func FindCluster(c *cli.Context) (Cluster, error) {
	found := Cluster{tool: coordination.Tool{Stderr: c.App.ErrWriter}}
	given := ClusterOptionsOf(c)
	list := cmp.Or(given.Cluster, os.Getenv(coordination.ClusterVariable))
	if list == "" {
		found.Own = coordination.ThisMachine()
		if found.Own == nil {
			return found, errNoCluster
		}
		list = found.Own.Cluster()
	}
	_, err := ensemble.ParseSlots(list)
	if err != nil {
		return found, err
	}
	found.Location, err = coordination.Location{Cluster: list}.WithTLS(given.TLS)
	if err != nil {
		return found, err
	}
	if a := auditingOf(c); a != nil && !c.Bool(DryRun) {
		a.location = found.Location
		found.auditing = a
	}
	found.Slots, err = ensemble.ParseSlots(found.Cluster)
	return found, err
}

// ZooKeeper returns the cluster on the ZooKeeper at some hosts.
func ZooKeeper(c *cli.Context, hosts string) Cluster {
	return Cluster{Location: coordination.Location{ZooKeeper: hosts}, tool: coordination.Tool{Stderr: c.App.ErrWriter}}
}

// With connects to the coordination service, calls f and disconnects. Each request has a time limit. An audited command
// changes the cluster, so it is refused if a machine runs a release that is too old, and is otherwise recorded before f runs.
func (c Cluster) With(ctx context.Context, f func(coord.Coordinator) error) error {
	return c.Read(ctx, func(coordinator coord.Coordinator) error {
		if c.auditing == nil {
			return f(coordinator)
		}
		if err := fleet.CheckMachines(ctx, coordinator, ""); err != nil {
			return err
		}
		c.auditing.begin(ctx, coordinator)
		return f(coordinator)
	})
}

// Read is like With for a step that changes nothing. It does not record the command.
func (c Cluster) Read(ctx context.Context, f func(coord.Coordinator) error) error {
	coordinator, err := c.tool.Connect(ctx, c.Location)
	if err != nil && ctx.Err() == nil && c.ZooKeeper == "" {
		return fmt.Errorf("the coordination service does not answer, or this machine was removed; see jubatus cluster check: %w", err)
	}
	if err != nil {
		return err
	}
	defer coordinator.Close() //nolint:errcheck // the session expires
	return f(fleet.Bounded{Coordinator: coordinator})
}

// Look asks all members for their state.
func (c Cluster) Look(ctx context.Context) *ensemble.Survey {
	return ensemble.Look(ctx, c.TLS, c.Slots)
}

// Network returns the client for the cluster's servers and agents.
func (c Cluster) Network() fleet.Network { return fleet.Network{Certs: c.TLS} }
