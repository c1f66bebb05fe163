package charset

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Much Western text is also valid Shift-JIS or EUC-JP: "don’t" is "don稚", and "AÇÃO" is "A巴O". So each word of a
// sample votes. It votes for a Japanese charset if it is usual in that one and unusual in Windows-1252.

// The votes of a word.
const (
	voteInvalid = -8 // No veto, because exports cut fields within a character, and have private characters.
	voteUnusual = -2
	voteUsual   = 2

	// An even number of half-width katakana is also a word in EUC-JP. Marks in the right places decide.
	votePlainKatakana  = 1
	voteMarkedKatakana = 3
)

// maxWords limits how many words of a sample vote for a charset.
const maxWords = 2000

// guessCharset returns the charset of a sample that is not in UTF-8. likely, which may be nil, gets one more vote.
func guessCharset(sample string, likely *charset) *charset {
	words := foreignParts(sample, endsWord, maxWords)
	best, most := western, 0
	for _, c := range []*charset{shiftJIS, eucJP} {
		votes := 0
		if c == likely {
			votes = voteUsual
		}
		for _, word := range words {
			votes += c.vote(word)
		}
		if votes > most {
			best, most = c, votes
		}
	}
	return best
}

// endsWord reports whether a character separates words. The bytes below @ are never a part of a character with two bytes.
func endsWord(r rune) bool { return r < '@' }

// foreignParts splits a text at separators, and returns up to limit distinct parts that are not in ASCII.
func foreignParts(text string, isSeparator func(rune) bool, limit int) (parts []string) {
	seen := map[string]bool{}
	for part := range strings.FieldsFuncSeq(text, isSeparator) {
		if len(parts) == limit {
			break
		}
		if !IsASCII(part) && !seen[part] {
			seen[part] = true
			parts = append(parts, strings.Trim(part, " "))
		}
	}
	return parts
}

var (
	halfWidth     = regexp.MustCompile(`[｡-ﾟ]`)
	halfWidthMark = regexp.MustCompile(`[ｬ-ｰﾞﾟ]`)

	// misspelledKatakana matches half-width katakana in an order that Japanese does not have.
	misspelledKatakana = anyOf(
		`(^|[^ｳｶ-ﾄﾊ-ﾎ])ﾞ`,
		`(^|[^ﾊ-ﾎ])ﾟ`,
		`(^|[^ｷｼﾁﾃﾆﾋﾌﾐﾘﾞﾟ])[ｬｭｮ]`,
		`(^|[^ｲｳｸｼｽﾁﾂﾃﾄﾌﾞ])[ｧ-ｫ]`,
		`^[[:ascii:]]*[｡｣､･ｦｯｰﾝ]`,
		`[｡｢､･].[｡｢､･]`,
	)

	// loneCharacter matches what a Western word or symbol becomes in a Japanese charset.
	loneCharacter = anyOf(`[a-z][^[:ascii:]]`, `[^[:ascii:]][a-z]`, `[A-Z][^[:ascii:]]+[A-Z]`, `^[[:ascii:]]*[｡-ﾟ][[:ascii:]]*$`)

	// notWestern matches what Japanese words become in Windows-1252, but Western words do not have.
	notWestern = anyOf(
		replacement,
		`[ƒˆ˜¤¦¨¬¯¸‰‹][^|]`,
		`‚([^[:ascii:]]|.‚)`,
		"[ŠŒŽ•][@\\[\\\\\\]^_`{}~]",
		`[^[:ascii:]]{5}`,
		`[ß-ÿ][À-Þ][^[:ascii:]]`,
	)

	// westernWithoutASCII matches the Western words that need no letter of ASCII, such as the middle of "£5–£10".
	westernWithoutASCII = anyOf(
		`^[‘’“”„«»–—…•·£€¢°±×²³¼½¾¡¿§©®™µºØ\x{a0}]{1,2}$`,
		`^[‘“«][À-ÿ£€°…][’”»]$`,
		`^[–\x{a0}]¥$`,
		`^[¼½¾°”]–[¼½¾]$`,
		`^(?i:[äöüåæøß]+|þ[áóú])$`,
	)
)

func anyOf(patterns ...string) *regexp.Regexp { return regexp.MustCompile(strings.Join(patterns, "|")) }

// vote returns how strongly a word indicates the Japanese charset c. A negative result is evidence against c.
func (c *charset) vote(word string) int {
	if utf8.ValidString(word) {
		return 0
	}

	text := c.decode(word)
	mayBeWestern := isPlausiblyWestern(word, text)
	switch {
	case strings.Contains(text, replacement):
		return voteInvalid
	case c.hasMostlyRare(text), misspelledKatakana.MatchString(text), mayBeWestern && loneCharacter.MatchString(text):
		return voteUnusual
	case mayBeWestern:
		return 0
	case c == eucJP && halfWidth.MatchString(text): // Shift-JIS would have only kanji of one row.
		return voteMarkedKatakana
	case !halfWidth.MatchString(text):
		return voteUsual
	case halfWidthMark.MatchString(text):
		return voteMarkedKatakana
	}
	return votePlainKatakana
}

// isPlausiblyWestern reports whether a word could be in Windows-1252, given its text in a Japanese charset.
func isPlausiblyWestern(word, japanese string) bool {
	text := western.decode(word)
	foreign := strings.Map(dropASCII, text)
	first, _ := utf8.DecodeRuneInString(foreign)
	oneCharacter := strings.Trim(foreign, string(first)) == "" // as in "•••• 1234"

	switch {
	case oneCharacter && foreign == text && first != utf8.RuneError:
		return true
	case notWestern.MatchString(text):
		return false
	case oneCharacter || strings.ContainsFunc(japanese, isASCIILetter):
		return true
	case strings.ContainsFunc(text, isASCIILetter): // All these letters are second bytes, as in "ŽR“c" for 山田.
		return strings.ContainsAny(text, `|\`) || halfWidth.MatchString(japanese)
	}
	return westernWithoutASCII.MatchString(foreign)
}

// hasMostlyRare reports whether rare characters outnumber the usual ones of full width. Kana, symbols and
// the kanji of the first level are usual.
func (c *charset) hasMostlyRare(text string) bool {
	const secondLevel = "弌" // the first kanji of the second level
	encoder := c.NewEncoder()
	firstRare, _ := encoder.String(secondLevel)

	lead := 0
	for _, r := range strings.Map(dropASCII, halfWidth.ReplaceAllString(text, "")) {
		code, err := encoder.String(string(r))
		if err != nil || code >= firstRare || unicode.In(r, unicode.Cc, unicode.Cyrillic) {
			lead++
		} else {
			lead--
		}
	}
	return lead > 0
}

// lookalikes returns a sentence for a warning if a sample in the charset c could also be Chinese or Korean. The usual
// characters of these languages have the bytes of kanji in EUC-JP, so only kana prove that a text is Japanese.
func (c *charset) lookalikes(sample string) string {
	if c != eucJP {
		return ""
	}

	var kana, foreign int
	for _, r := range strings.Map(dropASCII, c.decode(invalidLines(sample))) {
		foreign++
		if unicode.In(r, unicode.Hiragana, unicode.Katakana) {
			kana++
		}
	}
	if 5*kana >= foreign { // Korean chat has some single letters, such as ㅋ, with the bytes of kana.
		return ""
	}
	return ". The text could also be Chinese or Korean, which need --encoding gbk, big5 or euc-kr"
}

// areGarbled reports whether texts are Japanese that has been decoded as Windows-1252.
func areGarbled(texts []string) bool {
	const undefined = "\x8f" // one of the bytes that Windows-1252 loses
	encoder := western.NewEncoder()

	var original strings.Builder
	for _, text := range texts {
		if strings.ContainsFunc(text, isJapanese) {
			return false
		}
		parts := strings.Split(text, replacement)
		for i, part := range parts {
			parts[i], _ = encoder.String(part) // A part in another script is cut off.
		}
		original.WriteString(strings.Join(parts, undefined) + "\n")
	}
	return guessCharset(original.String(), nil) != western
}

func isASCIILetter(r rune) bool { return r < utf8.RuneSelf && unicode.IsLetter(r) }

// dropASCII is a mapping for strings.Map.
func dropASCII(r rune) rune {
	if r < utf8.RuneSelf {
		return -1
	}
	return r
}
