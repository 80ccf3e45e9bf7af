package tabular

import "fmt"

// Notes returns what an answer should say of the rows so far, as finished sentences: what was left out, and what the file
// may have been meant to say otherwise. They name options as COPY and the parameters of HTTP both have them.
func (r *Reader) Notes() (notes []string) {
	if n := r.Unnamed(); n > 0 {
		notes = append(notes, fmt.Sprintf("column %d has values and no name, so it was left out; name it in the first line to load it", n))
	}
	if word := r.Apart(); word != "" {
		notes = append(notes, fmt.Sprintf("the accents of %q and others stand behind their letters, as Macs write them, so they do not equal what is typed elsewhere; to join them write WITH (encoding = 'utf-8-mac')", word))
	}
	return notes
}
