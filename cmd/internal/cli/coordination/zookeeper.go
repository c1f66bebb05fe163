package coordination

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/zookeeper"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// The environment variables for a ZooKeeper with logins or TLS.
const (
	zkUserVariable         = "JUBATUS_ZOOKEEPER_USER"
	zkPasswordVariable     = "JUBATUS_ZOOKEEPER_PASSWORD"
	zkPasswordFileVariable = "JUBATUS_ZOOKEEPER_PASSWORD_FILE"
	zkTLSVariable          = "JUBATUS_ZOOKEEPER_TLS"
	zkCAVariable           = "JUBATUS_ZOOKEEPER_CA"
	zkCertVariable         = "JUBATUS_ZOOKEEPER_CERT"
	zkKeyVariable          = "JUBATUS_ZOOKEEPER_KEY"
)

// maxCredentialFile limits the size of a file with a password, certificates or a key.
const maxCredentialFile = 1 << 20

// FileVariables returns the environment's entries that name files for ZooKeeper, with absolute paths. A child
// process with another working directory needs them in that form.
func FileVariables() ([]string, error) {
	var env []string
	for _, name := range []string{zkPasswordFileVariable, zkCAVariable, zkCertVariable, zkKeyVariable} {
		if os.Getenv(name) == "" {
			continue
		}
		path, err := filepath.Abs(os.Getenv(name))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		env = append(env, name+"="+path)
	}
	return env, nil
}

func openZooKeeper(ctx context.Context, o Options) (coord.Coordinator, error) {
	user, password, err := zooKeeperLogin()
	if err != nil {
		return nil, err
	}
	config, err := zooKeeperTLS()
	if err != nil {
		return nil, err
	}
	return zookeeper.Open(ctx, zookeeper.Config{
		Hosts: o.ZooKeeper, SessionTimeout: o.SessionTimeout, Logger: o.Log,
		User: user, Password: password, TLS: config,
	})
}

// zooKeeperLogin returns the login that the environment specifies, if any.
func zooKeeperLogin() (user, password string, err error) {
	password = os.Getenv(zkPasswordVariable)
	if os.Getenv(zkPasswordFileVariable) != "" {
		if password != "" {
			return "", "", fmt.Errorf("set only one of %s and %s", zkPasswordVariable, zkPasswordFileVariable)
		}
		text, err := readFileOf(zkPasswordFileVariable)
		if err != nil {
			return "", "", err
		}
		password = strings.TrimRight(string(text), "\r\n")
		if password == "" {
			return "", "", fmt.Errorf("the file in %s is empty", zkPasswordFileVariable)
		}
	}
	user, password = credentials(os.Getenv(zkUserVariable), password)
	switch {
	case user == "" && password != "":
		return "", "", fmt.Errorf("a password for ZooKeeper needs a user in %s", zkUserVariable)
	case user != "" && password == "":
		return "", "", fmt.Errorf("%s needs a password: write USER:PASSWORD, or set %s or %s",
			zkUserVariable, zkPasswordVariable, zkPasswordFileVariable)
	case strings.Contains(user, ":"):
		return "", "", fmt.Errorf("%s contains a password, and another variable gives one, too", zkUserVariable)
	}
	return user, password, nil
}

// zooKeeperTLS returns the TLS configuration that the environment specifies, or nil.
func zooKeeperTLS() (*tls.Config, error) {
	hasCA := os.Getenv(zkCAVariable) != ""
	hasCert := os.Getenv(zkCertVariable) != ""
	enabled, err := strconv.ParseBool(cmp.Or(os.Getenv(zkTLSVariable), strconv.FormatBool(hasCA || hasCert)))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s must be true or false", zkTLSVariable)
	case !hasCert && os.Getenv(zkKeyVariable) != "":
		return nil, fmt.Errorf("%s needs %s", zkKeyVariable, zkCertVariable)
	case !enabled:
		return nil, nil
	}

	return cert.PEMFiles{
		CA: readerOf(zkCAVariable), Cert: readerOf(zkCertVariable), Key: readerOf(zkKeyVariable),
		NoAuthority: fmt.Errorf("the file in %s has no certificate in PEM format", zkCAVariable),
		BadPair: func(cause error) error {
			return fmt.Errorf("%s and %s need a certificate and its unencrypted key in PEM format: %w", zkCertVariable, zkKeyVariable, cause)
		},
	}.Config()
}

// readerOf returns a function that reads the file that a variable names, or nil if the variable is empty.
func readerOf(variable string) func() ([]byte, error) {
	if os.Getenv(variable) == "" {
		return nil
	}
	return func() ([]byte, error) { return readFileOf(variable) }
}

// readFileOf reads the file that a variable names. If there is none, the error omits the
// variable's value, which may be the secret itself by mistake.
func readFileOf(variable string) ([]byte, error) {
	file, err := os.Open(os.Getenv(variable))
	if err != nil {
		return nil, fmt.Errorf("open the file in %s: %w", variable, errors.Unwrap(err))
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, maxCredentialFile+1))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", variable, err)
	}
	if len(text) > maxCredentialFile {
		return nil, fmt.Errorf("the file in %s has more than %d bytes", variable, maxCredentialFile)
	}
	return text, nil
}
