package kafka

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// PasswordVariable is the environment variable with the password for SASL. There is no option
// for the password, because other users of the machine can see options.
const PasswordVariable = "JUBATUS_KAFKA_PASSWORD"

// Security says how to connect to brokers. The zero value uses neither TLS nor SASL.
type Security struct {
	TLS           bool   // implied by CA, Cert and Key
	CA, Cert, Key string // the paths of PEM files

	Mechanism, User string // the SASL mechanism and user
	PasswordFile    string // a file with the SASL password, used instead of PasswordVariable
}

// clientOptions returns the client's options for TLS and SASL.
func (s Security) clientOptions() (options []kgo.Opt, err error) {
	if s.TLS || s.CA+s.Cert+s.Key != "" {
		config, err := tlsConfig(s.CA, s.Cert, s.Key)
		if err != nil {
			return nil, err
		}
		options = append(options, kgo.DialTLSConfig(config))
	}
	if s.Mechanism+s.User+s.PasswordFile != "" {
		m, err := mechanism(s.Mechanism, s.User, s.PasswordFile)
		if err != nil {
			return nil, err
		}
		options = append(options, kgo.SASL(m))
	}
	return options, nil
}

// tlsConfig returns a TLS configuration from the given files. Each path may be empty.
func tlsConfig(ca, certificate, key string) (*tls.Config, error) {
	const pair = "--kafka_cert and --kafka_key"
	config, err := cert.PEMFiles{
		CA: fileReader("--kafka_ca", ca), Cert: fileReader(pair, certificate), Key: fileReader(pair, key),
		NoAuthority: fmt.Errorf("--kafka_ca: %s has no certificate in PEM", ca),
		BadPair:     func(cause error) error { return fmt.Errorf("%s: %w", pair, cause) },
	}.Config()
	if err == nil && certificate == "" && key != "" {
		return nil, errors.New("--kafka_key needs --kafka_cert")
	}
	return config, err
}

// fileReader returns a function that reads the file of an option, or nil if the path is empty.
func fileReader(option, path string) func() ([]byte, error) {
	if path == "" {
		return nil
	}
	return func() ([]byte, error) {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", option, err)
		}
		return text, nil
	}
}

// mechanism returns the named SASL mechanism. The password is read for each connection, so that it can be changed.
func mechanism(name, user, file string) (m sasl.Mechanism, err error) {
	auth := func(context.Context) (scram.Auth, error) {
		password, err := readPassword(file)
		return scram.Auth{User: user, Pass: password}, err
	}
	switch strings.ToLower(name) {
	case "plain":
		m = plain.Plain(func(ctx context.Context) (plain.Auth, error) {
			a, err := auth(ctx)
			return plain.Auth{User: a.User, Pass: a.Pass}, err
		})
	case "scram-sha-256":
		m = scram.Sha256(auth)
	case "scram-sha-512":
		m = scram.Sha512(auth)
	default:
		return nil, fmt.Errorf("--kafka_sasl must be plain, scram-sha-256 or scram-sha-512, not %q", name)
	}
	if user == "" {
		return nil, errors.New("--kafka_sasl needs --kafka_user")
	}
	_, err = readPassword(file)
	return m, err
}

// readPassword returns the password in a file or, without one, in the environment.
func readPassword(file string) (string, error) {
	password := os.Getenv(PasswordVariable)
	if file != "" {
		text, err := os.ReadFile(file)
		if err != nil {
			return "", fmt.Errorf("--kafka_password_file: %w", err)
		}
		password = strings.TrimRight(string(text), "\r\n")
	}
	if password == "" {
		return "", fmt.Errorf("--kafka_sasl needs a password, in %s or in the file of --kafka_password_file", PasswordVariable)
	}
	return password, nil
}
