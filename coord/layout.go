package coord

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
)

// The fixed directories of the tree of nodes in the coordination service.
const (
	Root        = "/jubatus"
	Supervisors = Root + "/supervisors"
	Proxies     = Root + "/jubaproxies"
	Models      = Root + "/actors"
	Configs     = Root + "/config"
)

// SupervisorPath returns the path of a process agent's (jubavisor's) ephemeral
// node.
func SupervisorPath(id Identity) string { return Supervisors + "/" + id.String() }

// ProxiesPath returns the directory of the proxies for one service type.
func ProxiesPath(typ string) string { return Proxies + "/" + typ }

// ProxyPath returns the path of a proxy's ephemeral node.
func ProxyPath(typ string, id Identity) string { return ProxiesPath(typ) + "/" + id.String() }

// ConfigTypePath returns the directory of the configs of one service type.
func ConfigTypePath(typ string) string { return Configs + "/" + typ }

// ConfigPath returns the path of the node with a cluster's config.
func ConfigPath(typ, name string) string { return ConfigTypePath(typ) + "/" + name }

// TypePath returns the directory of the clusters of one service type.
func TypePath(typ string) string { return Models + "/" + typ }

// ClusterPath returns the directory of one cluster.
func ClusterPath(typ, name string) string { return TypePath(typ) + "/" + name }

// NodesPath returns the directory of a cluster's registered servers.
func NodesPath(typ, name string) string { return ClusterPath(typ, name) + "/nodes" }

// NodePath returns the path of a server's ephemeral node. Deleting the node
// stops the server.
func NodePath(typ, name string, id Identity) string {
	return NodesPath(typ, name) + "/" + id.String()
}

// isServerNode reports whether path, the path of an ephemeral node, is a NodePath.
func isServerNode(path string) bool { return strings.HasSuffix(parentPath(path), "/nodes") }

// ActivesPath returns the directory of a cluster's active servers: those whose model is up to date, so that they may
// get calls.
func ActivesPath(typ, name string) string { return ClusterPath(typ, name) + "/actives" }

// ActivePath returns the path of the ephemeral node that marks a server as active. The node exists while the server's
// model is up to date, which means that the server may be sent calls.
func ActivePath(typ, name string, id Identity) string {
	return ActivesPath(typ, name) + "/" + id.String()
}

// RingPath returns the directory of a cluster's consistent hash ring.
func RingPath(typ, name string) string { return ClusterPath(typ, name) + "/cht" }

// MasterLockPath returns the directory of the lock that a server holds while it leads a MIX, a round in which a
// cluster's servers merge their models.
func MasterLockPath(typ, name string) string { return ClusterPath(typ, name) + "/master_lock" }

// LowWaterMarkPath returns the path of the node that stores a cluster's low-water mark. That is the set of
// changes that a model must contain before a server may start with that model. Only clusters whose servers have state
// directories use it.
func LowWaterMarkPath(typ, name string) string { return ClusterPath(typ, name) + "/floor" }

// IsLowWaterMark reports whether a path is the LowWaterMarkPath of any cluster.
func IsLowWaterMark(path string) bool { return isClusterPathWithSuffix(path, "/floor") }

// IDPath returns the path of the node with the random id that distinguishes a cluster from others with the same name.
func IDPath(typ, name string) string { return ClusterPath(typ, name) + "/id" }

// ConfigLockPath returns the directory of the lock on a cluster's config.
// Servers hold it for reading as long as they run.
func ConfigLockPath(typ, name string) string { return ClusterPath(typ, name) + "/config_lock" }

// IDGeneratorPath returns the path of the node that generates a cluster's unique ids. The node's version serves as the
// counter; see NextID.
func IDGeneratorPath(typ, name string) string { return ClusterPath(typ, name) + "/id_generator" }

// IDEraPath returns the path of the node with the era of a cluster's ids; see IDs. It is missing in the first era.
func IDEraPath(typ, name string) string { return ClusterPath(typ, name) + "/id_era" }

// IsIDGenerator reports whether a path is the IDGeneratorPath of any cluster.
func IsIDGenerator(path string) bool { return isClusterPathWithSuffix(path, "/id_generator") }

// isClusterPathWithSuffix reports whether path is the ClusterPath of any cluster, followed by suffix.
func isClusterPathWithSuffix(path, suffix string) bool {
	return strings.HasPrefix(path, Models+"/") && strings.HasSuffix(path, suffix) && strings.Count(path, "/") == 5
}

// nodeKindForLog returns the word that log lines use for the ephemeral node at path, such as "actor" in "actor created:
// PATH". It returns "" for nodes of the ring, which are not logged.
func nodeKindForLog(path string) string {
	dir := parentPath(path)
	switch {
	case dir == Supervisors:
		return "supervisor"
	case parentPath(dir) == Proxies:
		return "proxy"
	case isServerNode(path):
		return "actor"
	case strings.HasSuffix(dir, "/actives"):
		return "active"
	}
	return ""
}

// ValidName reports whether a cluster can have this name, which becomes one
// element of a path. Names from clients and command lines must be checked before
// they become part of a path.
func ValidName(name string) bool {
	if name == "" || name == "." || name == ".." || len(name) > 1024 {
		return false
	}
	return !strings.ContainsFunc(name, func(r rune) bool {
		return r == '/' || r < 0x20 || r >= 0x7f && r < 0xa0 || r == '\uFFFD'
	})
}

// prepareErrorPrefix is the beginning of every error of Prepare. Scripts look for this text.
const prepareErrorPrefix = "Failed to prepare lock_service"

// Prepare creates the directories that all programs expect: the fixed directories, the directories of the service type
// typ and, unless name is empty, the directories of that cluster. It leaves existing ones as they are.
func Prepare(ctx context.Context, c Coordinator, typ, name string) error {
	paths := []string{Root, Supervisors, Proxies, Models, Configs, TypePath(typ), ConfigTypePath(typ)}
	if name != "" {
		if !ValidName(name) {
			return fmt.Errorf("%s: %q cannot be the name of a cluster", prepareErrorPrefix, name)
		}
		paths = append(paths, ClusterPath(typ, name), ConfigLockPath(typ, name))
	}
	if err := CreateDirs(ctx, c, paths...); err != nil {
		return fmt.Errorf("%s: %w", prepareErrorPrefix, err)
	}
	return nil
}

// CreateDirs creates persistent nodes without data, in the order given, unless
// they exist. A parent must exist or come before its child.
func CreateDirs(ctx context.Context, c Coordinator, paths ...string) error {
	for _, path := range paths {
		if _, err := c.Create(ctx, path, nil, Persistent); err != nil && !errors.Is(err, ErrExists) {
			return fmt.Errorf("creating %s: %w", path, err)
		}
	}
	return nil
}

// parentPath returns the parent directory of a path.
func parentPath(path string) string {
	return cmp.Or(path[:max(0, strings.LastIndexByte(path, '/'))], "/")
}

// ancestorDirsFromRoot returns all directories above a path, from the root down.
func ancestorDirsFromRoot(path string) []string {
	var dirs []string
	for i := 1; i < len(path); i++ {
		if path[i] == '/' {
			dirs = append(dirs, path[:i])
		}
	}
	return dirs
}
