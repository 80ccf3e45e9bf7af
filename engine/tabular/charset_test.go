package tabular

import (
	"strings"
	"testing"

	"golang.org/x/text/encoding/htmlindex"
)

// TestMessagesOfEncodings saves words as Windows does in some countries: the message must show the word beside the
// encoding that reads it.
func TestMessagesOfEncodings(t *testing.T) {
	for name, word := range map[string]string{
		"windows-1252": "Müller", "windows-1250": "Łódź", "windows-1251": "Москва", "shift_jis": "猟伎表ォエガジ", "gbk": "北京市", "euc-kr": "서울특별시",
	} {
		e, err := htmlindex.Get(name)
		if err != nil {
			t.Fatal(err)
		}
		saved, err := e.NewEncoder().Bytes([]byte(word))
		if err != nil {
			t.Fatal(err)
		}
		if got, want := notUTF8(saved), `"`+word+`" with encoding = '`+name+`'`; !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
	if got := notUTF8([]byte("M\xebi Łódź")); !strings.Contains(got, "damaged") {
		t.Errorf("one letter of another encoding: %s", got)
	}
}

// TestAccentsApart: words whose accents stand behind their letters are told, and joined by an encoding.
func TestAccentsApart(t *testing.T) {
	for encoding, want := range map[string][2]string{"": {"Krako\u0301w", "Krako\u0301w East"}, "UTF-8-MAC": {"", "Kraków East"}} {
		accentsApartIn(t, "id,city\n1,Krako\u0301w East\n2,Oslo\n", CSV, encoding, want)
		accentsApartIn(t, "{\"id\":\"1\",\"city\":\"Krako\u0301w East\"}\n", NDJSON, encoding, want)
		accentsApartIn(t, "[{\"id\":\"1\",\"city\":\"Krako\u0301w East\"}]", JSON, encoding, want)
		accentsApartIn(t, "\ufeffid,city\n1,Krako\u0301w East\n", CSV, encoding, want)
		accentsApartIn(t, `{"id":"1","city":"Krako\u0301w East"}`, NDJSON, encoding, want)
	}
	for _, fine := range []string{"x\u0301", "Kraków", "", "\xcc"} { // there is no letter x with an accent
		if got := decomposedWord([]byte(fine)); got != "" {
			t.Errorf("%q: %q", fine, got)
		}
	}
}

func accentsApartIn(t *testing.T, in string, format Format, encoding string, want [2]string) {
	t.Helper()
	opt := Options{Format: format}
	if encoding != "" {
		if err := opt.Dialect.Set("encoding", encoding); err != nil {
			t.Fatal(err)
		}
	}
	r, err := NewReader(strings.NewReader(in), opt)
	if err != nil {
		t.Fatal(err)
	}
	b, err := r.Next()
	if err != nil {
		t.Fatal(err)
	}
	city, _ := b.Column("city")
	if got := [2]string{r.Apart(), string(city.Texts.At(0))}; got != want {
		t.Errorf("%s: %q, want %q", encoding, got, want)
	}
}

// TestMixedScriptsAreNoCandidates: a word of Latin letters is not offered with a Cyrillic or Chinese one in it.
func TestMixedScriptsAreNoCandidates(t *testing.T) {
	for _, c := range []struct{ encoding, text, offered string }{
		{"windows-1252", "Müller", "windows-1252"},
		{"windows-1252", "Größe", "windows-1252"},
		{"windows-1252", "Jürgen Weiß", "windows-1252"},
		{"windows-1252", "Öztürk, Straße 5", "windows-1252"},
		{"windows-1252", "José", "windows-1252"},
		{"windows-1252", "Muñoz", "windows-1252 windows-1250"},
		{"windows-1251", "ООО Ромашка Ltd", "windows-1251"},
		{"gbk", "iPhone手机", "gbk"},
		{"shift_jis", "Tシャツ", "shift_jis"},
	} {
		e, err := htmlindex.Get(c.encoding)
		if err != nil {
			t.Fatal(err)
		}
		saved, err := e.NewEncoder().Bytes([]byte(c.text))
		if err != nil {
			t.Fatal(err)
		}
		got := notUTF8(saved)
		if want := `"` + c.text + `" with encoding = '` + c.encoding + `'`; !strings.Contains(got, want) {
			t.Errorf("%s, want %s", got, want)
		}
		if isLatin := c.encoding == "windows-1252"; isLatin && strings.Count(got, "encoding = ") != len(strings.Fields(c.offered)) {
			t.Errorf("%s, want only %s", got, c.offered)
		}
	}
}
