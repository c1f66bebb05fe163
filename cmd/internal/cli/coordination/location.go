// Package coordination connects programs to the coordination service of their
// cluster: the ensemble that the programs host themselves (--cluster), or
// ZooKeeper (--zookeeper).
package coordination

import (
	"errors"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/option"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// The environment variables that replace the options.
const (
	ClusterVariable   = "JUBATUS_CLUSTER"
	ZooKeeperVariable = "ZK"
)

// The environment variables for an etcd with authentication. They have no options, because other users of a
// machine can read command lines.
const (
	UserVariable     = "JUBATUS_ETCD_USER"
	PasswordVariable = "JUBATUS_ETCD_PASSWORD"
)

// DefaultZooKeeper is the default location for proxies.
const DefaultZooKeeper = "localhost:2181"

// Flags are the options that all processes of a cluster have, except for
// --zookeeper, which each program declares itself with its own description.
type Flags struct {
	Cluster string // the ensemble's slots, as given with --cluster
	Dir     string // directory of slots; empty for the default
	Slot    string // this machine's slot; empty for the one with its address
	TLS     string // directory of certificates; empty for none

	// Insecure allows a cluster without certificates; see ensemble.Config.
	Insecure bool
}

// Declare declares the options, last in the usage text.
func (f *Flags) Declare(o *option.Set) {
	o.StringVar(&f.Cluster, "cluster", 0, aboutCluster, "")
	o.StringVar(&f.Dir, "coord_dir", 0, "directory of this machine's part of the cluster's coordination", "")
	o.StringVar(&f.Slot, "coord_slot", 0, "this machine's host:port in the cluster location, or none", "")
	o.StringVar(&f.TLS, "tls", 0, aboutTLS, "")
	o.BoolVar(&f.Insecure, "insecure", 0, "allow a cluster without certificates, which anyone who reaches it can change")
}

const (
	aboutCluster = "cluster location, instead of zookeeper: every node's host:port,..."
	aboutTLS     = "directory with ca.crt, tls.crt and tls.key, for encrypted connections only"
)

// DeclareCluster declares only --cluster, for tools, which never host a slot.
func DeclareCluster(o *option.Set) *string {
	return o.String("cluster", 0, aboutCluster, "")
}

// Location is the location of the coordination service. At most one of the
// lists is set, or none for a standalone server.
type Location struct {
	ZooKeeper string // ZooKeeper's addresses: host:port,...
	Cluster   string // the ensemble members' addresses: host:port,...

	TLS *cert.Folder // for connections to a cluster; nil for none

	// hosted reports whether "jubatus up" hosts this machine's part of the service.
	// Other processes do so only if their options name the slot.
	hosted bool
}

// IsZero reports whether there is no coordination service.
func (l Location) IsZero() bool { return l.ZooKeeper == "" && l.Cluster == "" }

// String returns the list of hosts.
func (l Location) String() string {
	if l.Cluster != "" {
		return l.Cluster
	}
	return l.ZooKeeper
}

// ErrBoth is returned if the options specify two services.
var ErrBoth = errors.New("can't use both zookeeper and cluster location")

// errBothVariables is ErrBoth for the environment.
var errBothVariables = errors.New("both " + ClusterVariable + " and " + ZooKeeperVariable +
	" are set: say which one is meant with --cluster or --zookeeper")

// Environment contains the values of the environment variables that locate a cluster.
type Environment struct {
	Cluster   string
	ZooKeeper string
}

// Locate returns the location of the coordination service. Options take
// precedence over the environment, and both over the fallback. An invalid list
// of slots is an error, too.
func Locate(given Location, env Environment, fallback Location) (Location, error) {
	l := fallback
	switch {
	case given.ZooKeeper != "" && given.Cluster != "":
		return Location{}, ErrBoth
	case !given.IsZero():
		l = given
	case env.Cluster != "" && env.ZooKeeper != "":
		return Location{}, errBothVariables
	case env.Cluster != "":
		l = Location{Cluster: env.Cluster}
	case env.ZooKeeper != "":
		l = Location{ZooKeeper: env.ZooKeeper}
	}
	if l.Cluster != "" {
		if _, err := ensemble.ParseSlots(l.Cluster); err != nil {
			return Location{}, err
		}
	}
	return l, nil
}

// ServerEnvironment returns the part of the environment that a server uses.
// Without the name of a cluster, this is nothing, because a variable for other
// programs must not turn a standalone server into a member. Like the
// original's, servers ignore ZK if they have their own configuration or model.
func ServerEnvironment(env Environment, name string, ownModel bool) Environment {
	if name == "" {
		return Environment{}
	}
	if ownModel {
		env.ZooKeeper = ""
	}
	return env
}
