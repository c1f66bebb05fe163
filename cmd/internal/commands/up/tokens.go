package up

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/access/token"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

// TokenCommand returns the command "jubatus token".
func TokenCommand() *cli.Command {
	return command.Group(&cli.Command{
		Name:  "token",
		Usage: "add, list and remove tokens, with which clients without a certificate use a cluster",
		Description: "A client sends its token with each HTTP request, as in\n" +
			"curl --header \"Authorization: Bearer TOKEN\", or once on each RPC connection.\n\n" +
			"The tokens are those of the cluster that \"jubatus up\" runs. If you manage the certificates\n" +
			"yourself, --tls DIR changes the file with the tokens in this directory.",
		Subcommands: []*cli.Command{
			command.New(command.Spec{
				Name: "add", Usage: "create a token and print it. It cannot be shown again",
				Flags: flags(append(tokenFlags("read"),
					&cli.StringSliceFlag{Name: "model", Usage: "limit the token to the methods of the model `NAME`; can be repeated; default: all models"},
				)...),
				Run: action((*tool).addToken),
			}),
			command.New(command.Spec{
				Name: "list", Usage: "list the tokens, without their secrets",
				Flags: flags(),
				Run:   action((*tool).listTokens),
			}),
			command.New(command.Spec{
				Name: "remove", Usage: "remove a token", Args: "NAME",
				Flags: flags(),
				Run:   action((*tool).removeToken),
			}),
		},
	})
}

// tokenFlags returns the options for a new token, with a default role.
func tokenFlags(defaultRole string) []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "role", Usage: "what clients with the token may do: " + role.OfClients, Value: defaultRole},
		&cli.StringFlag{Name: "name", Usage: "`NAME` for the list and the log; default: the role and a number"},
		&cli.DurationFlag{Name: "expires", Usage: "how long the token is valid, as in 720h; default: until it is removed"},
	}
}

func (t *tool) addToken() error {
	models := t.cli.StringSlice("model")
	if t.cli.IsSet("model") && len(models) == 0 {
		return errors.New("--model needs the name of a model")
	}
	_, secret, err := t.newToken(models...)
	if err == nil {
		_, err = fmt.Fprintln(t.cli.App.Writer, secret)
	}
	return err
}

// newToken adds the token that the options describe, for the given models, or for all if there are none.
func (t *tool) newToken(models ...string) (name, secret string, err error) {
	add := token.Token{Name: t.cli.String("name"), Role: role.Parse(t.cli.String("role"))}
	if add.Models, err = token.NewModels(models...); err != nil {
		return "", "", err
	}
	if lifetime := t.cli.Duration("expires"); lifetime < 0 {
		return "", "", errors.New("--expires is a time in the past")
	} else if lifetime > 0 {
		add.Expires = time.Now().Add(lifetime)
	}
	if add.Name == "" {
		all, err := t.tokens()
		if err != nil {
			return "", "", err
		}
		add.Name = unusedName(add.Role.String(), all)
	}

	connect.SetSubject(t.cli, add.Name, models...)
	err = t.changeTokens(func(file []byte) (changed []byte, err error) {
		changed, secret, err = token.Add(file, add)
		return changed, err
	}, func(ctx context.Context, c coord.Coordinator) (err error) {
		if secret, err = enroll.AddToken(ctx, c, add); err == nil {
			awaitTokens(ctx, c, fleet.Network{Certs: t.cluster.TLS})
		}
		return err
	})
	return add.Name, secret, err
}

// spreadLimit is how long a new token may take to reach all gateways. A machine whose disk hangs never gets it.
const spreadLimit = 5 * time.Second

// awaitTokens waits until all gateways that answer know the cluster's tokens. The token exists either way, so
// errors only end the wait.
func awaitTokens(ctx context.Context, c coord.Coordinator, network diagnosis.GatewayNetwork) {
	ctx, cancel := context.WithTimeout(ctx, spreadLimit)
	defer cancel()
	for {
		file, err := enroll.Tokens(ctx, c)
		all, invalid := token.Parse(file)
		statuses, unlisted := diagnosis.GatewayStatuses(ctx, c, network)
		if cmp.Or(err, invalid, unlisted) != nil {
			return
		}

		if !anyOutdated(statuses, token.Digest(all)) {
			return
		}
		wait.Sleep(ctx, 20*time.Millisecond)
	}
}

// anyOutdated reports whether the digest of any gateway's tokens differs from the given one.
func anyOutdated(statuses map[string]map[string]string, digest string) bool {
	for _, status := range statuses {
		if status[token.DigestKey] != digest {
			return true
		}
	}
	return false
}

func (t *tool) removeToken() error {
	name := t.args[0]
	return t.changeTokens(func(file []byte) ([]byte, error) {
		return token.Remove(file, name)
	}, func(ctx context.Context, c coord.Coordinator) error {
		return enroll.RemoveToken(ctx, c, name)
	})
}

// unusedName returns a name for a new token: the role, with the first number that is not in use.
func unusedName(role string, all []token.Token) string {
	used := make(map[string]bool)
	for _, t := range all {
		used[t.Name] = true
	}
	for n := 1; ; n++ {
		if name := fmt.Sprint(role, n); !used[name] {
			return name
		}
	}
}

func (t *tool) listTokens() error {
	all, err := t.tokens()
	if err != nil {
		return err
	}
	rows := [][]string{{"NAME", "ROLE", "EXPIRES", "MODELS"}}
	for _, token := range all {
		expires := "never"
		if !token.Expires.IsZero() {
			expires = token.Expires.Local().Format(timeFormat)
		}
		rows = append(rows, []string{token.Name, token.Role.String(), expires, fmt.Sprint(token.Models)})
	}
	return display.Table(t.cli.App.Writer, rows)
}

// file returns the file with the tokens if the operator manages the certificates. It is
// empty if "jubatus up" does: agents write the file then.
func (t *tool) file() string {
	dir := cmp.Or(t.cli.String("tls"), os.Getenv(coordination.TLSVariable))
	if m := coordination.MachineWith(dir); dir == "" || m != nil && m.Owns(dir) {
		return ""
	}
	return filepath.Join(dir, cert.TokensFile)
}

// changeTokens changes the tokens in the file or in the cluster.
func (t *tool) changeTokens(inFile func([]byte) ([]byte, error), inCluster func(context.Context, coord.Coordinator) error) error {
	path := t.file()
	if path == "" {
		return t.with(inCluster)
	}
	old, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	changed, err := inFile(old)
	if err != nil {
		return err
	}
	return files.Replace(path, changed)
}

func (t *tool) tokens() (all []token.Token, err error) {
	if path := t.file(); path != "" {
		text, err := os.ReadFile(path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		return token.Parse(text)
	}
	err = t.read(func(ctx context.Context, c coord.Coordinator) error {
		text, err := enroll.Tokens(ctx, c)
		if err == nil {
			all, err = token.Parse(text)
		}
		return err
	})
	return all, err
}
