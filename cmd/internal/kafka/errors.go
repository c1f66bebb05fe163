package kafka

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// There is one rule for the errors of brokers. A record that they refuse is rejected, a transient error pauses the
// consumer, and any other error ends it.

// pause is an error after which the consumer waits, and tries again.
type pause struct {
	error
	model bool // whether the model has caused it, not the brokers
}

// errRestart ends a session whose topic or model has been replaced.
var errRestart = errors.New("starting again")

var errIncomplete = errors.New("the broker's response is incomplete")

// isAny is errors.Is for several targets.
func isAny(err error, targets ...error) bool {
	return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
}

// isRebalance reports whether an error is due to a change of a group's members.
func isRebalance(err error) bool {
	return isAny(err, kerr.UnknownMemberID, kerr.IllegalGeneration, kerr.RebalanceInProgress)
}

// isRefusal reports whether a broker has refused a write because of one of its records.
func isRefusal(err error) bool {
	return isAny(err, kerr.MessageTooLarge, kerr.RecordListTooLarge, kerr.InvalidRecord, kerr.InvalidTimestamp)
}

// mayPass reports whether another attempt can succeed without a change of options, permissions or data.
func mayPass(err error) bool {
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted || errors.Is(err, kerr.CorruptMessage) {
		return false
	}
	_, network := errors.AsType[net.Error](err)
	_, closed := errors.AsType[*kgo.ErrFirstReadEOF](err)
	_, absent := errors.AsType[errNoTopic](err)
	return network || closed || absent || kerr.IsRetriable(err) || kgo.IsRetryableBrokerErr(err) || isRebalance(err) ||
		isAny(err, io.EOF, io.ErrUnexpectedEOF, context.Canceled, kgo.ErrRecordRetries, kgo.ErrRecordTimeout, kerr.BrokerNotAvailable, errIncomplete)
}

// brokerFailure wraps a transient error of the brokers in a pause. The error may be nil.
func brokerFailure(err error) error {
	if err != nil && mayPass(err) {
		return pause{error: err}
	}
	return err
}

// unlessStopped returns nil for an error that is due to the end of a context.
func unlessStopped(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// errNoTopic is the error for a topic that does not exist.
type errNoTopic string

func (e errNoTopic) Error() string {
	return fmt.Sprintf("the topic %s does not exist; create it first", string(e))
}

// errOutOfRange is the error for an offset that a partition does not have.
type errOutOfRange struct {
	topic     string
	partition int32
	offset    int64
}

func (e errOutOfRange) Error() string {
	return fmt.Sprintf("partition %d of %s no longer has the offset %d: retention has deleted records before they were read, or the log was truncated. "+
		"To continue with the records that remain, run the command with --since and a new TIME, such as that of the last record that was processed",
		e.partition, e.topic, e.offset)
}
