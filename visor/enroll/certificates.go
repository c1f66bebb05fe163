package enroll

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/issued"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// errUsed means that a name is revoked, or has another role. A name always stands for the same
// client, because revoking it ends all of its certificates.
var errUsed = errors.New("this name was used before: choose another one")

// record lists a certificate in the tree. A renewed one replaces the entry of its name.
func record(ctx context.Context, c coord.Coordinator, s cert.Subject, lifetime time.Duration) error {
	entry := issued.Certificate{Role: s.Role, Expires: time.Now().Add(lifetime).UTC().Truncate(time.Second)}
	entry.Address = s.Address
	text, err := json.Marshal(entry)
	if err != nil {
		return err
	}
	if err := coord.CreateDirs(ctx, c, coord.Root, accessPath, certificatesPath); err != nil {
		return err
	}
	path := certificatesPath + "/" + s.Name
	_, err = c.Create(ctx, path, text, coord.Persistent)
	if errors.Is(err, coord.ErrExists) {
		if s.Role != cert.Node {
			return recordRenewal(ctx, c, s.Name, entry)
		}
		_, err = c.Set(ctx, path, text)
	}
	return err
}

// recordRenewal lists a further certificate of a client. The entry has the latest expiry of all with that name.
func recordRenewal(ctx context.Context, c coord.Coordinator, name string, renewed issued.Certificate) error {
	if _, err := c.Get(ctx, revokedPath+"/"+name); err == nil {
		return errUsed
	} else if !errors.Is(err, coord.ErrNoNode) {
		return err
	}

	path := certificatesPath + "/" + name
	node, err := c.Get(ctx, path)
	if err != nil {
		return err
	}
	var listed issued.Certificate
	if err := json.Unmarshal(node.Data, &listed); err != nil {
		return fmt.Errorf("the entry of the certificate %s: %w", name, err)
	}

	switch {
	case listed.Role == cert.Node:
		return errUsed
	case listed.Role != renewed.Role:
		return fmt.Errorf("%w, or renew its certificate with --role %s", errUsed, listed.Role)
	case !renewed.Expires.After(listed.Expires):
		return nil
	}

	text, err := json.Marshal(renewed)
	if err == nil {
		_, err = c.Replace(ctx, path, text, node.Version)
	}
	return err
}

// recordedAddress returns the recorded address of the named node, or "". The node's connections come from a different
// address if the recorded one is a host name or behind NAT.
func recordedAddress(ctx context.Context, c coord.Coordinator, name string) string {
	var entry issued.Certificate
	if node, err := c.Get(ctx, certificatesPath+"/"+name); err != nil || json.Unmarshal(node.Data, &entry) != nil {
		return ""
	}
	return entry.Address
}

// Revoke excludes a node or a client with a certificate from the cluster.
func Revoke(ctx context.Context, c coord.Coordinator, name string) error {
	if !validName(name) {
		return fmt.Errorf("%.100q has no certificate", name)
	}
	_, err := c.Get(ctx, certificatesPath+"/"+name)
	if errors.Is(err, coord.ErrNoNode) {
		return fmt.Errorf("%q has no certificate; jubatus cert list shows all", name)
	}
	if err == nil {
		err = coord.CreateDirs(ctx, c, coord.Root, accessPath, revokedPath, revokedPath+"/"+name)
	}
	if err != nil {
		return fmt.Errorf("remove %s: %w", name, err)
	}
	return nil
}

// validName reports whether a name can be a word in the file cert.RevokedFile and an
// element of a path.
func validName(name string) bool {
	return coord.ValidName(name) && len(name) <= maxHost && !strings.ContainsAny(name, " ")
}

// IssueClient writes a folder with the certificate of a caller that is not a node.
func IssueClient(ctx context.Context, c coord.Coordinator, certs *cert.Folder, dir, name string, r role.Role, lifetime time.Duration) error {
	request, key, err := cert.NewRequest()
	if err != nil {
		return err
	}
	params, err := rpc.AppendArgs(nil, request, r.String(), name, "", int(lifetime/time.Second))
	if err != nil {
		return err
	}
	result, err := callAuthority(ctx, c, certs, nil, MethodIssue, params)
	if err != nil {
		return err
	}
	reader := mpack.NewReader(result)
	certificate, err := reader.Raw()
	if err != nil {
		return err
	}
	authority, err := os.ReadFile(filepath.Join(certs.Dir(), cert.AuthorityFile))
	if err != nil {
		return err
	}
	return cert.Write(dir, authority, certificate, key)
}
