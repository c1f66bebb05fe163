// Package mecab implements the plugin libmecab_splitter.so, which splits
// Japanese text into words. It uses kagome with the IPA dictionary. Both are
// part of the program; the dictionary is unpacked only if a rule needs it.
//
// For ordinary text, the words are the same as with MeCab and its IPA
// dictionary. Text with spaces or unknown words may be split differently.
package mecab

import (
	"bytes"
	"errors"
	"strings"
	"sync"

	"github.com/ikawaha/kagome-dict/ipa"
	"github.com/ikawaha/kagome/v2/tokenizer"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/pattern"
	"github.com/jubatus/jubatus-go/learner/features/plugin"
)

// Library returns the functions of libmecab_splitter.so.
func Library() plugin.Library {
	return plugin.Library{StringFeatures: map[string]func(plugin.Params) (plugin.StringFeature, error){
		"create": New,
	}}
}

// Splitter splits text into words and joins adjacent words to n-grams.
type Splitter struct {
	n                uint64
	base             bool
	all              bool // no words are excluded
	include, exclude pattern.AnyOf

	load      sync.Once
	tokenizer *tokenizer.Tokenizer
	loadErr   error
}

// New returns a splitter. The parameters, all optional, are
//
//	ngram             how many words make a token ("1")
//	base              "true": words in their base form ("false")
//	include_features  patterns, split by "|", for the features of words to take ("*")
//	exclude_features  patterns for those to leave out ("")
//	arg               options of MeCab; the dictionary they name is not used
//
// Features of a word are one text like "名詞,一般,*,*,*,*,噂,ウワサ,ウワサ".
func New(p plugin.Params) (plugin.StringFeature, error) {
	s := &Splitter{}
	var ok bool
	if s.n, ok = plugin.ParseUint(p.Default("ngram", "1")); !ok {
		return nil, plugin.BadCast()
	}
	var err error
	if s.base, err = p.Bool("base"); err != nil {
		return nil, err
	}
	if err := checkArguments(p["arg"]); err != nil {
		return nil, err
	}
	if s.n == 0 {
		return nil, errors.New("ngram must be a positive number")
	}
	include, exclude := p.Default("include_features", "*"), p["exclude_features"]
	if include == "" {
		return nil, errors.New("include_features must not be empty")
	}
	if s.include, err = pattern.NewAnyOf(include); err != nil {
		return nil, err
	}
	s.all = include == "*" && exclude == ""
	if exclude != "" {
		s.exclude, err = pattern.NewAnyOf(exclude)
	}
	return s, err
}

// checkArguments rejects unsupported options that would change the words. The
// built-in dictionary replaces a system dictionary.
func checkArguments(arg string) error {
	for a := range strings.FieldsSeq(arg) {
		if strings.HasPrefix(a, "-u") || strings.HasPrefix(a, "--userdic") {
			return errors.New("cannot make mecab tagger: user dictionaries are not supported: " + arg)
		}
	}
	return nil
}

// Load unpacks the dictionary, so that the first text does not have to wait.
func (s *Splitter) Load() error {
	s.load.Do(func() { s.tokenizer, s.loadErr = tokenizer.New(ipa.Dict(), tokenizer.OmitBosEos()) })
	return s.loadErr
}

// maxSentence limits the length of the text to analyze at once, because the
// lattice needs hundreds of times as much memory.
const maxSentence = 1 << 16

// Extract adds the n-grams of words, joined by commas. It ignores text after a
// NUL.
func (s *Splitter) Extract(text []byte, out plugin.TokenSink) error {
	if err := s.Load(); err != nil {
		return err
	}
	if end := bytes.IndexByte(text, 0); end >= 0 {
		text = text[:end]
	}
	var recent [][]byte // the last n words
	var joined []byte
	call := plugin.CallOf(out)
	for len(text) > 0 {
		if err := call.Steps(len(text)); err != nil {
			return err
		}
		sentence := cut(text)
		text = text[len(sentence):]
		for _, t := range s.tokenizer.Tokenize(string(sentence)) {
			word, err := s.word(&t, call)
			if err != nil {
				return err
			}
			if word == "" {
				continue
			}
			if s.n == 1 {
				out.Add([]byte(word), 1)
				continue
			}
			recent = append(recent, []byte(word))
			if uint64(len(recent)) < s.n {
				continue
			}
			joined = append(joined[:0], bytes.Join(recent, []byte(","))...)
			out.Add(joined, 1)
			recent = append(recent[:0], recent[1:]...)
		}
	}
	return nil
}

// cut returns the start of a text up to the end of a sentence if possible, at
// most maxSentence bytes.
func cut(text []byte) []byte {
	if len(text) <= maxSentence {
		return text
	}
	head := text[:maxSentence]
	for _, end := range []string{"\n", "。", " ", "、"} {
		if i := bytes.LastIndex(head, []byte(end)); i >= 0 {
			return head[:i+len(end)]
		}
	}
	n := len(head)
	for n > maxSentence-4 && text[n]&0xc0 == 0x80 { // do not cut a character
		n--
	}
	return head[:n]
}

// word returns the word of a morpheme, or "" if it is excluded.
func (s *Splitter) word(t *tokenizer.Token, call *engine.Call) (string, error) {
	if t.Class == tokenizer.DUMMY || strings.Trim(t.Surface, " \t\n\v\r") == "" {
		return "", nil
	}
	if s.all && !s.base {
		return t.Surface, nil
	}
	features := t.Features()
	csv := []byte(strings.Join(features, ","))
	if ok, err := s.include.Match(csv, call); !ok || err != nil {
		return "", err
	}
	if no, err := s.exclude.Match(csv, call); no || err != nil {
		return "", err
	}
	const baseForm = 6
	if s.base && len(features) > baseForm && features[baseForm] != "*" {
		return features[baseForm], nil
	}
	return t.Surface, nil
}
