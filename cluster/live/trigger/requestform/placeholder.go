package requestform

import "github.com/musterdb/muster/query/pattern"

var placeholderText = pattern.Lazy(`^\{\s*([\pL_][\pL\pN_.]*)(!?)\s*\}`)

// placeholder reads the {name} or {name!} with which a text begins. The length is 0 if it begins otherwise.
func placeholder(text string) (u use, length int) {
	parts := placeholderText().FindStringSubmatch(text)
	if parts == nil {
		return u, 0
	}
	return use{name: parts[1], required: parts[2] != ""}, len(parts[0])
}

// appendText adds a fixed text to pieces, and joins it to one that they end with.
func appendText(pieces []piece, text string) []piece {
	if last := len(pieces) - 1; last >= 0 && pieces[last].text != "" {
		pieces[last].text += text
		return pieces
	}
	return append(pieces, piece{text: text})
}
