package zookeeper

import (
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/go-zookeeper/zk"
)

// create creates a node with the ACL of its parent, which ZooKeeper itself does not pass on.
// node is a path in the ensemble's tree.
func (c *Client) create(node string, data []byte, flags int32) (created string, err error) {
	acl, err := c.aclBelow(path.Dir(node))
	if err == nil {
		created, err = c.conn.Create(node, data, flags, acl)
	}
	if !errors.Is(err, zk.ErrNoAuth) {
		return created, err
	}
	// ZooKeeper checks the parent's ACL first, so an administrator may have created the node already.
	switch exists, _, err := c.conn.Exists(node); {
	case err != nil:
		return "", err
	case exists:
		return "", zk.ErrNodeExists
	}
	return "", zk.ErrNoAuth
}

// aclBelow returns the ACL for a new child of a node.
func (c *Client) aclBelow(parent string) ([]zk.ACL, error) {
	acl, _, err := c.conn.GetACL(parent)
	if err != nil {
		return nil, err
	}
	acl, omitted := inherit(acl, c.user)
	if len(omitted) > 0 {
		c.maskWarning.Do(func() {
			c.log.Warn("new ZooKeeper nodes cannot inherit other users' permissions, because this client lacks the permission admin",
				"parent", parent, "users", strings.Join(omitted, ","))
		})
	}
	return acl, nil
}

// maskedDigest follows a user's name in place of the digest if a client without the permission admin reads an ACL.
const maskedDigest = ":x"

// inherit returns the ACL that a client gives to a new node, and the users whose entries it
// cannot copy. user is the client's login, or empty.
//
// Below a node with ZooKeeper's default ACL, a login keeps others from writing. They can still read, so that
// the processes of a running cluster can get their login one at a time.
func inherit(parent []zk.ACL, user string) (acl []zk.ACL, omitted []string) {
	if user != "" && slices.Equal(parent, zk.WorldACL(zk.PermAll)) {
		return slices.Concat(zk.AuthACL(zk.PermAll), zk.WorldACL(zk.PermRead)), nil
	}
	for _, entry := range parent {
		name, masked := strings.CutSuffix(entry.ID, maskedDigest)
		switch {
		case entry.Scheme != "digest" || !masked:
			acl = append(acl, entry)
		case name == user:
			acl = append(acl, zk.AuthACL(entry.Perms)...) // the server fills in the digest
		default:
			omitted = append(omitted, name)
		}
	}
	return acl, omitted
}
