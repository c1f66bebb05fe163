package enroll

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/issued"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// This file keeps the cluster's lists of tokens and certificates in the machine's folder. A restore rolls back the tree
// but not the folders, so each agent adds the entries that the tree lacks.

// issuedFile has a line for each certificate that was issued: its name and its entry in the tree.
const issuedFile = "issued"

// forgetLists deletes the lists of another cluster from a folder.
func forgetLists(dir string) error {
	for _, name := range []string{cert.TokensFile, cert.RevokedFile, issuedFile} {
		if err := os.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// keepRevoked merges the names of removed certificates in the tree and in the folder.
func (s *Service) keepRevoked(ctx context.Context, c coord.Coordinator) error {
	names, err := c.Children(ctx, revokedPath)
	if err != nil {
		return err
	}
	old, err := s.read(cert.RevokedFile)
	if err != nil {
		return err
	}
	known := strings.Fields(string(old))
	for _, name := range names {
		if !slices.Contains(known, name) {
			known = append(known, name)
			s.Log.Info("the cluster refuses connections of a certificate from now on", "name", name)
			if name == s.Certs.Certificate().Subject.CommonName {
				s.Log.Error("this machine was removed from its cluster: stop it")
			}
		}
	}
	err = s.update(cert.RevokedFile, old, []byte(strings.Join(known, "\n")))
	for _, name := range known {
		if validName(name) && !slices.Contains(names, name) {
			err = errors.Join(err, addEntry(ctx, c, revokedPath, name, nil))
		}
	}
	return err
}

// keepIssued merges the lists of certificates in the tree and in the folder. A certificate that is not listed could not
// be removed.
func (s *Service) keepIssued(ctx context.Context, c coord.Coordinator) error {
	listed, err := c.List(ctx, certificatesPath, nil)
	if err != nil {
		return err
	}
	old, err := s.read(issuedFile)
	if err != nil {
		return err
	}
	all := parseIssued(old)
	missing := maps.Clone(all)
	for _, e := range listed {
		delete(missing, e.Name)
		own := []byte(all[e.Name])
		if !renews(own, e.Data) {
			all[e.Name] = string(e.Data)
		} else if _, err := c.Replace(ctx, certificatesPath+"/"+e.Name, own, e.Version); err != nil {
			return err
		}
	}
	var text []byte
	for _, name := range slices.Sorted(maps.Keys(all)) {
		text = fmt.Appendf(text, "%s %s\n", name, all[name])
	}
	err = s.update(issuedFile, old, text)
	for name, entry := range missing {
		err = errors.Join(err, addEntry(ctx, c, certificatesPath, name, []byte(entry)))
	}
	return errors.Join(err, s.recordOwn(ctx, c))
}

// renews reports whether entry describes a later certificate of a client than other does.
func renews(entry, other []byte) bool {
	var later, earlier issued.Certificate
	if json.Unmarshal(entry, &later) != nil || json.Unmarshal(other, &earlier) != nil {
		return false
	}
	return later.Role != cert.Node && later.Role == earlier.Role && later.Expires.After(earlier.Expires)
}

// parseIssued returns the entries in the file issuedFile by name. It ignores damaged lines.
func parseIssued(file []byte) map[string]string {
	all := map[string]string{}
	for line := range strings.Lines(string(file)) {
		name, entry, _ := strings.Cut(strings.TrimSpace(line), " ")
		if validName(name) && json.Unmarshal([]byte(entry), new(issued.Certificate)) == nil {
			all[name] = entry
		}
	}
	return all
}

// keepTokens writes the cluster's tokens to the folder, and repairs the tree after a restore.
func (s *Service) keepTokens(ctx context.Context, c coord.Coordinator) error {
	tree, err := readGeneration(ctx, c)
	if err != nil {
		return err
	}
	old, err := s.read(cert.TokensFile)
	if err != nil {
		return err
	}
	own := parseTokens(old)
	next := own.merge(tree)
	if err = s.repairTokens(ctx, c, tree, next); err != nil && own.generation != "" {
		next.generation = own.generation // so that the next attempt does not take missing tokens as removed
	}
	return errors.Join(err, s.update(cert.TokensFile, old, next.text()))
}

// readGeneration returns the tokens in the tree with their generation, which it creates if necessary.
func readGeneration(ctx context.Context, c coord.Coordinator) (tokenList, error) {
	before, err := c.Get(ctx, cert.GenerationPath)
	if errors.Is(err, coord.ErrNoNode) {
		if err = addEntry(ctx, c, accessPath, filepath.Base(cert.GenerationPath), []byte(rand.Text())); err == nil {
			before, err = c.Get(ctx, cert.GenerationPath)
		}
	}
	if err != nil {
		return tokenList{}, err
	}
	list, err := readTokens(ctx, c)
	if err != nil {
		return list, err
	}
	after, err := c.Get(ctx, cert.GenerationPath)
	if err == nil && !bytes.Equal(before.Data, after.Data) {
		err = errors.New("the coordination service has just been restored")
	}
	list.generation = string(before.Data)
	return list, err
}

// repairTokens changes the tokens in the tree to the wanted ones.
func (s *Service) repairTokens(ctx context.Context, c coord.Coordinator, tree, want tokenList) error {
	for hash := range want.removed {
		if !tree.removed[hash] {
			if err := addEntry(ctx, c, removedPath, hash, nil); err != nil {
				return err
			}
		}
	}
	names := slices.Concat(slices.Collect(maps.Keys(tree.lines)), slices.Collect(maps.Keys(want.lines)))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		found, line := tree.lines[name], want.lines[name]
		if found == line {
			continue
		}
		if err := replaceToken(ctx, c, name, found, line); err != nil {
			return err
		}
		if line != "" {
			s.Log.Info("a token that the restored data lacks stays valid", "name", name)
		}
	}
	return nil
}

// replaceToken replaces the line of a token if it is still the one that was found. It leaves an empty
// node instead of deleting it: another agent may be adding a later token with this name.
func replaceToken(ctx context.Context, c coord.Coordinator, name, found, line string) error {
	node, err := c.Get(ctx, tokensPath+"/"+name)
	switch {
	case errors.Is(err, coord.ErrNoNode) && line == "":
		return nil
	case errors.Is(err, coord.ErrNoNode):
		return addEntry(ctx, c, tokensPath, name, []byte(line))
	case err != nil, string(node.Data) == line:
		return err
	case string(node.Data) != found:
		return coord.ErrChanged
	}
	_, err = c.Replace(ctx, tokensPath+"/"+name, []byte(line), node.Version)
	return err
}

// addEntry creates a node in a directory below accessPath, unless it exists.
func addEntry(ctx context.Context, c coord.Coordinator, dir, name string, data []byte) error {
	err := coord.CreateDirs(ctx, c, coord.Root, accessPath, dir)
	if err == nil {
		_, err = c.Create(ctx, dir+"/"+name, data, coord.Persistent)
	}
	if errors.Is(err, coord.ErrExists) {
		return nil
	}
	return err
}

// read returns a file of the folder, which may be missing.
func (s *Service) read(name string) ([]byte, error) {
	text, err := os.ReadFile(filepath.Join(s.Certs.Dir(), name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return text, err
}

// update replaces a file of the folder if its content has changed.
func (s *Service) update(name string, old, content []byte) error {
	if bytes.Equal(old, content) {
		return nil
	}
	return files.Replace(filepath.Join(s.Certs.Dir(), name), content)
}
