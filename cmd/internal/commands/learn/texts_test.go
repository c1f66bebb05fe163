package learn

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/commands/predict"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// intent returns one of 60 texts with its label. They are sorted by the label.
func intent(i int) (text, label string) {
	label = []string{"alarm", "music", "weather"}[i/20]
	return fmt.Sprintf("%s about the %s %d", []string{"ask", "tell me", "well, talk"}[i%3], label, i), label
}

func intentsForFastText() string {
	return repeat("", 60, func(i int) string {
		text, label := intent(i)
		return "__label__" + label + " " + text
	})
}

// learnIntents writes the model m.jubatus, whose columns have names of their own, to a new folder.
func learnIntents(t *testing.T) {
	t.Helper()
	folder(t, map[string]string{"m.csv": repeat("message,intent", 60, func(i int) string {
		text, label := intent(i)
		return fmt.Sprintf("%q,%s", text, label)
	})})
	resultOf(t, "", "m.csv", "--label", "intent", "--linear")
}

// writeFiles writes files with their folders.
func writeFiles(t *testing.T, files map[string]string) {
	t.Helper()
	for path, text := range files {
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestPredictAnswersLines(t *testing.T) {
	learnIntents(t)
	for _, lines := range [][]string{
		{"what is the weather"},
		{"please, some music"},
		{"what is the weather", "set an alarm now"},
		{"what is the weather", "", "please, set an alarm", `"play some music`, "# more music"},
		{"[urgent] set an alarm", "music"},
	} {
		text := strings.Join(lines, "\n") + "\n"
		writeFiles(t, map[string]string{"q.txt": text})
		for _, file := range []string{"q.txt", "-"} {
			rows, _ := predicted(t, text, "m.jubatus", file)
			if len(rows) != 1+len(lines) || rows[0][0] != "message" {
				t.Fatalf("%q in %s: got %q", lines, file, rows)
			}
			for i, row := range rows[1:] {
				if row[0] != lines[i] || row[0] != "" && !strings.Contains(row[0], row[1]) {
					t.Errorf("%q in %s: got %q", lines[i], file, row)
				}
			}
		}
	}
}

// Input that is a valid table is read as one.
func TestTextsThatAreValidTables(t *testing.T) {
	learnIntents(t)
	for _, test := range []struct{ text, first, option string }{
		{"what is the weather\nset an alarm\n", "what is the weather", ""},
		{"ask me,alarm\nis it hot,weather\n", "ask me", ""},
		{"__label__alarm wake me\n__label__music play it again\n", "__label__alarm wake me", "--input-format fasttext"},
	} {
		rows, warnings := predicted(t, test.text, "m.jubatus", "-")
		if len(rows) != 3 || rows[0][0] != "column1" || rows[1][0] != test.first {
			t.Errorf("%q: got %q", test.text, rows)
		}
		if !strings.Contains(warnings, test.option) || test.option == "" && strings.Contains(warnings, "--input-format") {
			t.Errorf("%q: the warnings are %q", test.text, warnings)
		}
	}
}

func TestMalformedTablesAreNoTexts(t *testing.T) {
	learnIntents(t)
	writeFiles(t, map[string]string{
		"header.txt":   "message\n",
		"others.txt":   "id,body,to\na,hello,you\nb,goodbye,all\n",
		"commas.txt":   "message,intent\nwake me,alarm\nwell, talk,music\n",
		"lines.csv":    "what is the weather\n",
		"lines.txt":    "what is the weather\n",
		"inbox/1.txt":  "what is the weather\n",
		"t/a/part-0":   "x,y\n1,a\n2,b\n",
		"t/b/part-0":   "x,y\n3,a\n4,b\n",
		"p/k=a/part-0": "some words\n",
		"p/k=b/part-0": "other words\n",
		"i.train":      intentsForFastText(),
	})
	resultOf(t, "", "t", "--label", "y", "--linear", "--out", "numbers")

	for command, advice := range map[string]string{
		"predict m.jubatus header.txt":             "",
		"predict m.jubatus others.txt":             "",
		"predict m.jubatus commas.txt":             "",
		"predict m.jubatus lines.txt --header yes": "",
		"predict m.jubatus lines.csv":              "--input-format lines",
		"predict m.jubatus inbox":                  "--input-format folders",
		"learn t":                                  "--input-format folders",
		"learn p":                                  "",
		"learn i.train --type clustering":          "--input-format fasttext",
		"learn i.train --from numbers.jubatus":     "",
	} {
		code, _, stderr := executeAny("", strings.Fields(command)...)
		if code == 0 || !strings.Contains(stderr, advice) {
			t.Errorf("%s: code %d, %s", command, code, stderr)
		}
	}
}

// A program writes a text, and awaits its answer before it writes the next one.
func TestPipeOfTextsIsAnsweredAtOnce(t *testing.T) {
	learnIntents(t)
	for _, test := range []struct{ options, lines []string }{
		{nil, []string{"what is the weather\nplay music", "please, set an alarm"}}, // a single first line could be a title
		{[]string{"--input-format", "lines"}, []string{"please, set an alarm", "", "hi", "text,alarm"}},
	} {
		stdin, questions, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		answers, stdout, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := answers.SetReadDeadline(time.Now().Add(poll.Limit)); err != nil {
			t.Fatal(err)
		}

		app := &cli.App{Reader: stdin, Writer: stdout, ErrWriter: io.Discard, Commands: []*cli.Command{predict.Command()}, ExitErrHandler: func(*cli.Context, error) {}}
		done := make(chan error)
		go func() {
			done <- app.Run(slices.Concat([]string{"jubatus", "predict", "m.jubatus", "-", "--format", "json"}, test.options))
		}()

		replies := bufio.NewReader(answers)
		for _, lines := range test.lines {
			fmt.Fprintln(questions, lines)
			for line := range strings.SplitSeq(lines, "\n") {
				if reply, err := replies.ReadString('\n'); err != nil || !strings.Contains(reply, line) {
					t.Errorf("%q: got %q, %v", line, reply, err)
				}
			}
		}
		if err := errors.Join(questions.Close(), <-done, stdin.Close(), stdout.Close(), answers.Close()); err != nil {
			t.Error(err)
		}
	}
}

func TestLearnFastText(t *testing.T) {
	numbered := repeat("", 120, func(i int) string { return fmt.Sprintf("word%d of a text __label__%d", i%12, i%12) })
	learnIntents(t)
	writeFiles(t, map[string]string{"i.train": intentsForFastText(), "i.test": "__label__alarm the alarm\n__label__music some more music\n"})

	for _, args := range []string{"i.train", "- --label label", "i.train --input-format fasttext", "i.train --from m.jubatus"} {
		p := resultOf(t, intentsForFastText(), strings.Fields(args+" --test i.test --out i")...)
		if r := p.Results[0]; r.Learned.Examples != 60 || r.Test.Examples != 2 || r.Test.Accuracy != 1 || len(p.Warnings) > 0 {
			t.Errorf("%s: %+v", args, p)
		}
	}
	if rows, figures := predicted(t, "", "m.jubatus", "i.train"); rows[0][1] != "intent" || !strings.Contains(figures, "Right: 100") {
		t.Errorf("the columns are %q; %s", rows[0], figures)
	}
	if p := resultOf(t, numbered, "-", "--linear"); p.Type != "classifier" {
		t.Errorf("numbered labels train a %s", p.Type)
	}
}

func TestLearnFolders(t *testing.T) {
	const root = "[2027] mails"
	folder(t, nil)
	for i := range 60 {
		text, label := intent(i)
		writeFiles(t, map[string]string{filepath.Join(root, label, fmt.Sprint(i, []string{"", ".txt", ".md"}[i%3])): "Hello,\n\n" + text + "\n"})
	}
	writeFiles(t, map[string]string{
		root + "/README":          "Mails by their topic.\n",
		root + "/.DS_Store":       "\x00",
		root + "/alarm/empty":     "",
		root + "/alarm/scan.pdf":  "%PDF-1.4\n" + strings.Repeat("stream", 20) + "\x00",
		root + "/alarm/old/1.txt": "the alarm of the café",
		root + "/music/accent":    "the music of the café",
		root + "/music/.draft":    "the weather",
	})
	if err := os.Symlink("..", root+"/music/loop"); err != nil {
		t.Fatal(err)
	}

	for _, args := range [][]string{{root}, {root, "--input-format", "folders"}, {root + "/alarm", root + "/music", root + "/weather"}} {
		p := resultOf(t, "", append(args, "--linear", "--test", "25%", "--out", "m")...)
		if r := p.Results[0]; r.Learned.Examples != 62 || len(r.Labels) != 3 || r.Test.Accuracy < 0.9 {
			t.Errorf("%q: %+v", args, p)
		}

		warnings := strings.Join(p.Warnings, "\n")
		for _, want := range []string{"scan.pdf: skipped", ".draft", "loop", `old/1.txt gets "alarm"`} {
			if strings.Count(warnings, want) != 1 {
				t.Errorf("%q: the warnings do not have %q once:\n%s", args, want, warnings)
			}
		}
	}

	// A single folder of texts is no label.
	rows, _ := predicted(t, "", "m.jubatus", root+"/weather", "--input-format", "folders")
	if want := []string{"Hello,\n\ntell me about the weather 40", "", "weather"}; len(rows) != 21 || !slices.Equal(rows[1][:3], want) {
		t.Errorf("got %q", rows)
	}
}

// With so few files for each label, the rows do not look sorted.
func TestFoldersAreShuffledBeforeTheTest(t *testing.T) {
	folder(t, nil)
	for i := range 80 {
		writeFiles(t, map[string]string{fmt.Sprintf("t/%d/%d", i/4, i): fmt.Sprintf("a mail about topic%d", i/4)})
	}
	if p := resultOf(t, "", "t", "--linear", "--test", "20%"); p.Results[0].Test.Accuracy < 0.5 {
		t.Errorf("%+v", p)
	}
}
