package views

import (
	"strings"

	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/storage/schema"
)

// Mentions returns all words and names of a stored text, and of each view and definition that has one of them as its name. It has
// whatever the text can read by name, and more. Words are there as written and in lower case.
func Mentions(text string, sch *schema.Schema) map[string]bool {
	textsOf := map[string][]string{}
	for _, v := range sch.Views {
		textsOf[v.Name] = []string{v.Text}
	}
	for d := range sch.Definitions() {
		if !d.Static() || d.Refreshes() {
			textsOf[d.Name] = append(append(textsOf[d.Name], d.Text, d.Address), d.Written...)
		}
		for _, part := range d.Parts {
			textsOf[d.Name] = append(textsOf[d.Name], part.Text)
		}
	}
	found := map[string]bool{}
	for left := []string{text}; len(left) > 0; left = left[1:] {
		for _, word := range Words(left[0]) {
			if !found[word] {
				found[word] = true
				left = append(left, textsOf[word]...)
			}
		}
	}
	return found
}

// Words is Mentions for the text alone.
func Words(text string) (words []string) {
	tokens, _ := lex.All(text) // it was parsed before it was stored
	for _, t := range tokens {
		switch word := text[t.Start:t.End]; t.Kind {
		case lex.Ident:
			words = append(words, word, strings.ToLower(word))
		case lex.Quoted:
			words = append(words, lex.Unquote(word))
		default:
		}
	}
	return words
}
