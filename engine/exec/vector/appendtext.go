package vector

import "github.com/musterdb/muster/storage/column"

// AppendText appends the text of a code to dst. A packed text is decoded straight into dst. buf is scratch.
func AppendText(dst []byte, d Dictionary, code int, buf *column.TextBuffer) []byte {
	if stored, ok := d.(*storedTexts); ok {
		return (*column.Dict)(stored).AppendText(dst, uint32(code))
	}
	return append(dst, d.Text(code, buf)...)
}
