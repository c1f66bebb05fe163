package charset

import (
	"bytes"
	"errors"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/transform"
)

// replacement is what the decoders of x/text write for invalid bytes. They have no option to fail instead.
const replacement = "\ufffd"

// strict is a decoder that fails where it would write a replacement.
type strict struct {
	transform.Transformer

	// genuine is the encoded form of U+FFFD, or nil if the encoding lacks that character. Only UTF-16, UTF-32 and GB
	// 18030 have it, and their decoders keep no state between characters.
	genuine []byte
}

// Transform implements transform.Transformer.
func (s strict) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	nDst, nSrc, err = s.Transformer.Transform(dst, src, atEOF)

	for written, read := 0, 0; ; {
		valid := bytes.Index(dst[written:nDst], []byte(replacement))
		if valid < 0 {
			return nDst, nSrc, err
		}
		if s.genuine == nil {
			return valid, 0, encoding.ErrInvalidUTF8
		}

		// With room for only the text before the character, the decoder stops at its bytes.
		_, before, _ := s.Transformer.Transform(dst[written:written+valid], src[read:], atEOF)
		written += valid
		read += before
		if !bytes.HasPrefix(src[read:], s.genuine) {
			return written, read, encoding.ErrInvalidUTF8
		}
		written += len(replacement)
		read += len(s.genuine)
	}
}

// validator is like encoding.UTF8Validator, but several times as fast, because utf8.Valid checks ASCII in blocks.
type validator struct{ transform.NopResetter }

// Transform implements transform.Transformer.
func (validator) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	// The last character may be incomplete.
	valid := max(min(len(dst), len(src))-1, 0)
	for valid > 0 && !utf8.RuneStart(src[valid]) {
		valid--
	}
	if !utf8.Valid(src[:valid]) {
		valid = 0
	}
	copy(dst, src[:valid])

	nDst, nSrc, err = encoding.UTF8Validator.Transform(dst[valid:], src[valid:], atEOF)
	return valid + nDst, valid + nSrc, err
}

// stream adapts a decoder to a transform.Reader.
type stream struct {
	transform.Transformer
	encoding Encoding
}

// Transform implements transform.Transformer.
func (s stream) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	nDst, nSrc, err = s.Transformer.Transform(dst, src, atEOF)
	switch {
	case errors.Is(err, encoding.ErrInvalidUTF8):
		err = s.encoding.invalid()
	case errors.Is(err, transform.ErrShortSrc) && nDst > 0:
		// The reader would hold back this text until the rest of the next character has come through a pipe.
		err = transform.ErrShortDst
	}
	return nDst, nSrc, err
}
