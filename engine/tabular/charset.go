package tabular

import (
	"bytes"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/htmlindex"
)

// notUTF8 is misencoded for a field of a CSV, which spreadsheets can save again.
func notUTF8(text []byte) string { return misencoded(text, "save the file as \"CSV UTF-8\"") }

// misencoded builds the message for invalid UTF-8. It shows the text in likely Windows encodings, so that the user can recognise
// the right one. save is an optional alternative remedy.
func misencoded(text []byte, save string) string {
	const shown = 48
	at, wrong, foreign := -1, 0, 0 // bytes that are not UTF-8 and where they begin; letters that it writes with several
	for i := 0; i < len(text); {
		r, n := utf8.DecodeRune(text[i:])
		switch {
		case r == utf8.RuneError && n < 2:
			wrong++
			if at < 0 {
				at = i
			}
		case n > 1:
			foreign++
		}
		i += n
	}
	if wrong == 1 && foreign > 0 {
		return fmt.Sprintf("a letter in %q is damaged: it is not UTF-8, though the others are", bytes.ToValidUTF8(text[:min(len(text), shown)], []byte("\uFFFD")))
	}
	part := text[:min(len(text), shown)]
	if at >= shown/2 {
		part = text[at-shown/2+1 : min(len(text), at+shown/2)]
	}
	var ways []string
	seen := map[string]bool{}
	for _, name := range guesses(part) {
		e, err := htmlindex.Get(name)
		if err != nil {
			continue
		}
		read, err := e.NewDecoder().Bytes(part)
		s := string(read)
		if len(part) < len(text) {
			s = strings.TrimRight(s, "\uFFFD") // of a letter that was cut
		}
		if err != nil || !readable(s) || mixesScripts(s) || seen[s] {
			continue
		}
		seen[s] = true
		ways = append(ways, fmt.Sprintf("%q with encoding = '%s'", s, name))
		if len(ways) == 3 {
			break
		}
	}
	out := "the text is not UTF-8"
	if len(ways) > 0 {
		out += "; it reads " + strings.Join(ways, ", ")
		if save != "" {
			save = "or " + save
		}
	}
	if save != "" {
		out += "; " + save
	}
	return out
}

// guesses returns the encodings to try, the likeliest first: in texts of Latin letters single bytes are foreign, in
// Cyrillic ones nearly all, in East Asian ones pairs.
func guesses(text []byte) []string {
	high, runs := 0, 0
	for i, c := range text {
		if c < utf8.RuneSelf {
			continue
		}
		high++
		if i == 0 || text[i-1] < utf8.RuneSelf {
			runs++
		}
	}
	if high < 2*runs {
		return []string{"windows-1252", "windows-1250", "windows-1251", "shift_jis"} // whose second bytes are often ASCII
	}
	return []string{"windows-1251", "gbk", "shift_jis", "euc-kr", "big5", "windows-1252", "windows-1250"}
}

func readable(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool { return r == utf8.RuneError || unicode.Is(unicode.C, r) && r != '\t' })
}

// mixesScripts says whether a text has a word that nobody writes, as Mьller: the sign of a wrong encoding.
func mixesScripts(text string) bool {
	const firstEastAsian = 0x2E80
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return !unicode.IsLetter(r) }) {
		latin, cyrillic := 0, 0
		run, longestRun := 0, 0 // of East Asian letters
		for _, r := range word {
			switch {
			case unicode.Is(unicode.Latin, r):
				latin++
				run = 0
			case unicode.Is(unicode.Cyrillic, r):
				cyrillic++
			case r >= firstEastAsian:
				run++
				longestRun = max(longestRun, run)
			}
		}
		// East Asian texts have no blanks, so Latin letters may stand beside them, as in iPhone手机 and T恤. A wrong encoding
		// makes single letters of the accents in a Latin word.
		if latin > 0 && cyrillic > 0 || latin > 1 && longestRun == 1 {
			return true
		}
	}
	return false
}
