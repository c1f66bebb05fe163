package inputs

import (
	"errors"
	"fmt"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/join"
	"github.com/jubatus/jubatus-go/cmd/internal/kafka"
)

// TopicFlags returns the options for topics.
func TopicFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "group", Usage: "the `NAME` of Kafka's consumer group (default: jubatus-COMMAND-MODEL, and then the model's id or the topic of --to)"},
		&cli.StringFlag{Name: "since", Usage: "start at the topic's records of this `TIME`, such as 2026-05-31T12:00:00Z, or 2h for two hours ago; a group does so only once"},
		&cli.StringSliceFlag{Name: "exclude", Usage: "skip the topic's records of a `PERIOD` such as 2026-05-31T12:00Z..2026-05-31T12:30Z; can be repeated"},
		&cli.StringFlag{Name: "rejected", Usage: "the `TOPIC` for records that cannot be used (default: they are counted and logged)"},
		&cli.IntFlag{Name: "max_rejected", Value: kafka.DefaultMaxRejected, Usage: "stop after `N` such records in a row, without committing them; 0 for no limit"},
		&cli.StringFlag{Name: "schema_registry", Usage: "the `URL` of the schema registry for Avro; the password of its user is in " + kafka.RegistryPasswordVariable},
		&cli.StringFlag{Name: "port", Usage: "answer /healthz, /readyz and /metrics at `[HOST:]PORT` while consuming a topic"},
		&cli.BoolFlag{Name: "kafka_tls", Usage: "connect to brokers with TLS, which the next three imply"},
		&cli.StringFlag{Name: "kafka_ca", Usage: "`FILE` with the authority of the brokers' certificates (default: those of the system)"},
		&cli.StringFlag{Name: "kafka_cert", Usage: "`FILE` with the client's certificate for brokers"},
		&cli.StringFlag{Name: "kafka_key", Usage: "`FILE` with its key (default: that of --kafka_cert)"},
		&cli.StringFlag{Name: "kafka_sasl", Usage: "the `MECHANISM` of SASL: plain, scram-sha-256 or scram-sha-512"},
		&cli.StringFlag{Name: "kafka_user", Usage: "the `NAME` of its user"},
		&cli.StringFlag{Name: "kafka_password_file", Usage: "`FILE` with its password; default: the value of " + kafka.PasswordVariable},
	}
}

// ParseTopic returns the topic among the inputs of a command, or nil if they are files. endless is the
// option with which the command consumes the topic as a member of a group. outcomes may be zero.
func ParseTopic(c *cli.Context, names []string, endless string, outcomes join.Options) (*kafka.Topic, error) {
	if !slices.ContainsFunc(names, kafka.IsURL) {
		for _, f := range TopicFlags() {
			if name := f.Names()[0]; c.IsSet(name) {
				return nil, fmt.Errorf("--%s is for a topic, such as kafka://localhost:9092/clicks", name)
			}
		}
		return nil, nil
	}
	if len(names) > 1 {
		return nil, errors.New("a topic cannot be combined with other topics or files")
	}
	for _, name := range []string{"sheet", "header", "separator", "quotes", "skip", "bad-lines", "input-format", "encoding"} {
		if value := c.String(name); c.IsSet(name) && value != "json" && value != "skip" {
			return nil, fmt.Errorf("--%s %s is not for a topic, whose records are JSON objects or Avro", name, value)
		}
	}
	for _, name := range []string{"group", "port", "max_rejected"} {
		if c.IsSet(name) && c.String(endless) == "" {
			return nil, fmt.Errorf("--%s needs --%s; without that, the topic is read once, up to its present end", name, endless)
		}
	}
	return kafka.New(names[0], kafka.Options{
		Group:         c.String("group"),
		To:            c.String("to"),
		Rejected:      c.String("rejected"),
		Since:         c.String("since"),
		Exclude:       c.StringSlice("exclude"),
		MaxRejected:   c.Int("max_rejected"),
		PassUnlabeled: !c.IsSet("max_rejected"),
		Registry:      c.String("schema_registry"),
		Join:          outcomes,
		Port:          c.String("port"),
		Security: kafka.Security{
			TLS:          c.Bool("kafka_tls"),
			CA:           c.String("kafka_ca"),
			Cert:         c.String("kafka_cert"),
			Key:          c.String("kafka_key"),
			Mechanism:    c.String("kafka_sasl"),
			User:         c.String("kafka_user"),
			PasswordFile: c.String("kafka_password_file"),
		},
	})
}
