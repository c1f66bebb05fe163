package dataset

import (
	"errors"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/charset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/delimited"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/textinput"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/texts"
)

// Fallback lets a command read its input as texts after refusing it as a table. Many files of texts are valid tables, too,
// and a table that is read as texts would lose its columns without an error. Therefore texts are never the first guess.
//
// A Fallback serves one table. Opening the table records which format of texts it resembles.
type Fallback struct {
	Lines  bool     // whether a line can be a whole row, because the model has one text and nothing else
	Labels []string // the model's labels

	OnlyAdvises bool // whether messages name the format, but it is never guessed

	examined  bool
	names     []string         // the probable column names, from Options.Names
	format    Format           // the format that the input resembles; empty for none
	doubtful  bool             // like OnlyAdvises, but set for an input whose format is too uncertain to guess
	inFolders bool             // whether the user has named only folders
	labeled   bool             // whether these folders could have one label each
	stream    *textinput.Input // the recorded input, if it cannot be opened again
	accepted  bool
}

// Format returns the format in which to read the input again, or "".
func (f *Fallback) Format() Format {
	if f == nil || f.doubtful || f.OnlyAdvises {
		return ""
	}
	return f.format
}

// Explain adds the option for the format that the input resembles to an error.
func (f *Fallback) Explain(err error) error {
	resemblesTexts := f != nil && (f.format != "" || f.labeled)
	if !resemblesTexts || errors.Is(err, charset.ErrInvalid) {
		return err
	}
	return fmt.Errorf("%w\n%s", err, f.advice())
}

// CheckWhole returns an error if reading the input as a table cuts lines that are probably texts.
func (f *Fallback) CheckWhole(d *Reader) error {
	if f == nil || f.format != Lines || d.named || d.separatedBy == 0 || d.names.Len() < 2 {
		return nil
	}
	return fmt.Errorf("the model has one text, but the lines would be cut at their %s. If they are a table, add --header no", separatorNames[d.separatedBy])
}

// Accept notes that the command uses the input as a table, and warns if that is probably not meant.
func (f *Fallback) Accept(d *Reader) {
	if f == nil {
		return
	}
	f.accepted = true
	if f.stream != nil {
		f.stream.StopRecording()
	}

	if f.format == FastText || f.format == Folders && !d.named {
		d.general = append(d.general, "the input is read as a table. "+f.advice())
	}
}

// Replay is like Open for the same input, if that cannot be opened again and has therefore been recorded.
func (f *Fallback) Replay(o Options) (d *Reader, recorded bool, err error) {
	if f.stream == nil {
		return nil, false, nil
	}
	if err := f.stream.Rewind(); err != nil {
		return nil, true, f.Explain(err)
	}
	d, err = open(f.stream, o)
	return d, true, err
}

func (f *Fallback) advice() string {
	switch {
	case f.format == FastText:
		return "For the labels of fastText, add --input-format fasttext"
	case f.labeled:
		return "If each file is a text in the folder of its label, add --input-format folders"
	case f.inFolders:
		return "If each line is a text, add --input-format lines. If each file is one, add --input-format folders"
	}
	return "If each line is a text, add --input-format lines"
}

// applies reports whether the input has yet to be examined, and no option says that it is a table.
func (f *Fallback) applies(o Options) bool {
	describesTable := o.Header != "" || o.NoQuotes || o.Escape != delimited.Undecided || o.SkipBadLines || o.Record.Path != ""
	return f != nil && !f.examined && o.Format == "" && !describesTable
}

// known returns the names and labels that a table for this model would have.
func (f *Fallback) known(o Options) texts.Known { return texts.Known{Names: o.Names, Labels: f.Labels} }

// examine finds what the sample of the first file resembles.
func (f *Fallback) examine(d *Reader, start []byte, o Options) {
	lines := firstLines(d.lines.Of(start))
	switch {
	case d.format.Sparse():
	case texts.AreFastText(lines):
		f.format = FastText
	case f.known(o).AreTable(lines):
		// Punctuation without spaces suggests a table, but no field is a label or a name.
		if f.Lines && d.format == CSV && !f.known(o).HaveFields(lines) {
			f.format, f.doubtful = Lines, true
		}
	case f.labeled:
		f.format = Folders
	case f.Lines:
		f.format = Lines
		f.doubtful = f.doubtful || f.inFolders
	}

	_, namesFormat := extensions[extension(o.Name)]
	f.doubtful = f.doubtful || namesFormat
	f.examined = true
	f.names = o.Names
	if f.Format() != "" && d.lines.Input().Recording() {
		f.stream = d.lines.Input()
	}
}

// examineInvalid is examine for a first file that cannot be decoded. Among folders of texts, it may be a binary file to skip.
func (f *Fallback) examineInvalid(o Options) {
	if f.applies(o) && f.labeled {
		f.format = Folders
		f.examined = true
	}
}

// firstLines returns the lines from which the format is guessed, without blank ones.
func firstLines(sample *textinput.Lines) (all []string) {
	for len(all) < 100 {
		line, err := sample.Read()
		if err != nil {
			break // the error occurs again when the text is read
		}
		if rowdata.IsFilled(line) {
			all = append(all, line)
		}
	}
	return all
}

// examineListing notes how the files of the table are arranged.
func (f *Fallback) examineListing(l *Listing) {
	f.inFolders = !slices.ContainsFunc(l.Parts, func(p Part) bool { return p.folder == "" && !p.unlabeled })
	partitioned := slices.ContainsFunc(l.Parts, func(p Part) bool { return len(p.partition) > 0 })
	hasTables := slices.Contains(Formats(), Format(typeOf(l.Parts[0].Path)))
	f.labeled = f.inFolders && !partitioned && !hasTables && l.hasLabelFolders()

	// Only a single pipe can be recorded and read again.
	f.doubtful = len(l.Parts) > 1 && slices.ContainsFunc(l.Parts, func(p Part) bool { return p.pipe })
}

// takesWhole reports whether a line in a table with one column is a text, even if it is malformed as a row. It is false before
// Accept, so that the input is then read again as Lines. It is also false for a header, which shows that a title was misread.
func (f *Fallback) takesWhole(line string) bool {
	return f.Format() == Lines && f.accepted && !texts.Known{Names: f.names}.IsHeader(line)
}
