package words

// Script is a kind of script.
type Script uint8

// The kinds of scripts.
const (
	WithSpaces    Script = iota // any script with spaces between words
	WithoutSpaces               // Chinese, Japanese, Thai, Lao, Khmer, Burmese
	Punctuation                 // the punctuation of scripts without spaces
)

// ScriptOf returns the kind of script by blocks of Unicode.
func ScriptOf(r rune) Script {
	switch {
	case r < 0x0e00:
		return WithSpaces
	case r <= 0x0eff, 0x1000 <= r && r <= 0x109f, 0x1780 <= r && r <= 0x17ff, 0x3005 <= r && r <= 0x3007,
		0x3041 <= r && r <= 0x30ff && r != '・', 0x31f0 <= r && r <= 0x31ff, 0x3400 <= r && r <= 0x4dbf,
		0x4e00 <= r && r <= 0x9fff, 0xf900 <= r && r <= 0xfaff, 0xff66 <= r && r <= 0xff9f, 0x20000 <= r && r <= 0x3ffff:
		return WithoutSpaces
	case 0x3000 <= r && r <= 0x303f, r == '・', 0xff01 <= r && r <= 0xff0f, 0xff1a <= r && r <= 0xff20, 0xff5b <= r && r <= 0xff65:
		return Punctuation
	default:
		return WithSpaces
	}
}
