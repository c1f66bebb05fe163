package charset

import (
	"strings"
	"testing"
)

func TestCharsetOfFewWords(t *testing.T) {
	const japanese = "東京 大阪 山田 男,女 はい りんご ソ 表示 ポンプ 気温(℃) 100円 1月5日 Tシャツ iPhoneケース ｺｰﾋｰ ﾔﾏﾀﾞ,ﾀﾛｳ ｶ)ﾐﾂﾋﾞｼ ＡＢＣ ○,× 果物,野菜"
	const european = "straße München 5€ don’t l’école Škoda Œufs °C µg/m³ W/m²·K AÇÃO ação Größe GRÖßE PÄÄ créée £5–£10 ££££ •••• —— §§ " +
		"1990’s “A”|x ±½ ¿Él ÅÄÖ Þórður ÞÓRÐUR rock’n’roll élève ÉTÉ ½–¾ Nº «É» 5‰|x ‚ja‘|x it´s CAFÉ® ÄÖÜäöüß ¤5"
	for c, texts := range map[*charset]string{shiftJIS: japanese, eucJP: japanese, western: european} {
		for text := range strings.FieldsSeq(texts) {
			if got := guessCharset((&Encoding{stated: c}).Encode(t, text), nil); got != c {
				t.Errorf("%s in %s is taken for %s", text, c.name, got.name)
			}
		}
	}
}
