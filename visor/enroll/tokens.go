package enroll

import (
	"context"
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/rpc/access/token"
)

// AddToken creates a token for callers without a certificate, and returns its secret.
func AddToken(ctx context.Context, c coord.Coordinator, t token.Token) (string, error) {
	line, secret, err := token.Add(nil, t)
	if err == nil && !coord.ValidName(t.Name) {
		err = fmt.Errorf("%.100q cannot be the name of a token", t.Name)
	}
	if err != nil {
		return "", err
	}
	if err := coord.CreateDirs(ctx, c, coord.Root, accessPath, tokensPath); err != nil {
		return "", fmt.Errorf("add a token: %w", err)
	}
	list, err := readTokens(ctx, c)
	if old, ok := list.lines[t.Name]; err == nil && ok && !list.has(t.Name) {
		err = replaceToken(ctx, c, t.Name, old, string(line))
	} else if err == nil {
		_, err = c.Create(ctx, tokensPath+"/"+t.Name, line, coord.Persistent)
	}
	if errors.Is(err, coord.ErrExists) {
		return "", fmt.Errorf("there is already a token %q", t.Name)
	}
	if err != nil {
		return "", fmt.Errorf("add a token: %w", err)
	}
	return secret, nil
}

// Tokens returns all tokens in the format of package token.
func Tokens(ctx context.Context, c coord.Coordinator) ([]byte, error) {
	list, err := readTokens(ctx, c)
	return list.valid(), err
}

// readTokens returns the tokens in the tree, without their generation.
func readTokens(ctx context.Context, c coord.Coordinator) (tokenList, error) {
	all, err := c.List(ctx, tokensPath, nil)
	if err != nil {
		return tokenList{}, fmt.Errorf("list tokens: %w", err)
	}
	removed, err := c.Children(ctx, removedPath)
	if err != nil {
		return tokenList{}, fmt.Errorf("list tokens: %w", err)
	}
	list := newTokenList()
	for _, t := range all {
		list.lines[t.Name] = string(t.Data)
	}
	for _, hash := range removed {
		list.removed[hash] = true
	}
	return list, nil
}

// RemoveToken removes a token. It is refused within a second or two, and also after a restore.
func RemoveToken(ctx context.Context, c coord.Coordinator, name string) error {
	if !coord.ValidName(name) {
		return fmt.Errorf("there is no token %.100q", name)
	}
	path := tokensPath + "/" + name
	node, err := c.Get(ctx, path)
	if errors.Is(err, coord.ErrNoNode) || err == nil && len(node.Data) == 0 {
		return fmt.Errorf("there is no token %q", name)
	}
	if hash := tokenHash(string(node.Data)); err == nil && coord.ValidName(hash) {
		err = addEntry(ctx, c, removedPath, hash, nil)
	}
	if err == nil {
		err = c.Delete(ctx, path)
	}
	if err != nil {
		return fmt.Errorf("remove a token: %w", err)
	}
	return nil
}
