package dataset

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"unicode/utf8"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/charset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/textinput"
)

// Message is the value of a record in a Kafka topic, and its position.
type Message struct {
	Text      []byte
	Partition int32
	Offset    int64

	// Conversion is from the schema of an Avro record, or nil. If it is set, Text must be a valid object.
	Conversion *Conversion
}

// Messages is a source of messages.
type Messages interface {
	// Next returns the next message, or io.EOF.
	Next() (Message, error)
	// Reject receives the reason why the latest message is not a row. An error ends the reading.
	Reject(reason error) error
}

// OpenMessages starts to read messages, each of which is like a line of a JSON Lines file.
func OpenMessages(source Messages, o Options) *Reader {
	d := &Reader{lines: textinput.None(), format: JSON, named: true, marks: o.marks()}
	d.messages = &objects{Reader: d, bare: o.NoFields, record: o.Record}
	d.complete = o.Complete
	d.next = func() (Row, error) {
		for {
			m, err := source.Next()
			if err != nil {
				return Row{}, err
			}
			row, _, err := d.Parse(m)
			if err == nil {
				return row, nil
			}
			if errors.Is(err, ErrNoRow) {
				continue
			}
			if err := source.Reject(err); err != nil {
				return Row{}, err
			}
		}
	}
	return d
}

// The Line of a message's row has the partition in its low bits, and the offset above them.
const partitionBits = 16

// Parse returns the row of a message, and its object as valid JSON, with any envelope. The Reader must be from
// OpenMessages. The Values of the row are valid until the next call.
func (d *Reader) Parse(m Message) (row Row, object []byte, err error) {
	o := d.messages
	o.declared = m.Conversion
	switch object = bytes.TrimSpace(m.Text); {
	case len(object) > rowdata.MaxRecord:
		return Row{}, nil, fmt.Errorf("the record has more than %d MB", rowdata.MaxRecord>>20)
	case !utf8.Valid(object):
		return Row{}, nil, cmp.Or(checkBinary(m.Text), errRecordEncoding)
	case len(object) == 0 || o.decode(object) != nil:
		if object, err = o.repair(m.Text); err != nil {
			return Row{}, nil, err
		}
	}
	o.line = int(m.Offset<<partitionBits|int64(m.Partition)) + 1
	row, err = o.decoded()
	if err == nil && d.complete != nil {
		err = d.complete(d, &row)
	}
	return row, object, err
}

// repair decodes a message with the deviations from JSON that a file may have, such as NaN.
func (o *objects) repair(text []byte) (object []byte, err error) {
	if err := checkBinary(text); err != nil {
		return nil, err
	}
	o.values, o.started = splitter{text: bufio.NewReaderSize(bytes.NewReader(text), 64), notes: new(rowdata.Notes)}, true
	if c, err := o.values.skip(); err != nil || c != '{' || o.values.inArray {
		return nil, errNoObject
	}
	if err := o.read(); errors.Is(err, errCutOff) {
		return nil, errors.New("not JSON: the object has no end")
	} else if err != nil {
		return nil, err
	}
	object, o.pending = o.pending[0], nil
	if !o.values.ended() {
		return nil, errors.New("the record has more than one JSON object")
	}
	return object, o.decode(object)
}

var errRecordEncoding = fmt.Errorf("%w UTF-8, which records must be. --encoding applies only to files", charset.ErrInvalid)

// checkBinary returns an error for a message in a binary encoding.
func checkBinary(text []byte) error {
	const advice = "; only JSON, and Avro with the prefix of a schema registry, can be read"
	control := bytes.ContainsFunc(text, func(r rune) bool { return r < ' ' && r != '\t' && r != '\n' && r != '\r' })
	switch {
	case bytes.HasPrefix(text, []byte("Obj\x01")), bytes.HasPrefix(text, []byte("\xc3\x01")):
		return errors.New("the record is Avro" + advice)
	case (control || !utf8.Valid(text)) && !bytes.HasPrefix(bytes.TrimLeft(text, "\xef\xbb\xbf\x1e \t"), []byte("{")):
		return errors.New("the record is binary, possibly Avro or Protobuf" + advice)
	}
	return nil
}

// locateMessage is Locate for the row of a message.
func locateMessage(line int) (partition string, offset int) {
	return fmt.Sprintf("partition %d, offset", (line-1)&(1<<partitionBits-1)), (line - 1) >> partitionBits
}
