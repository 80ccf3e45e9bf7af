package column

// AppendText appends the text of a code below Len to dst.
func (d *Dict) AppendText(dst []byte, code uint32) []byte { return append(dst, d.Text(code)...) }

// TextIn returns the text of a code below Len. It is read only and may lie in buf; then it is valid until buf is used
// again. A packed text that is longer than buf is allocated, which a TextReader avoids.
func (d *Dict) TextIn(buf *TextBuffer, code uint32) []byte { return stringAsBytes(d.Text(code)) }

// TextReader reads texts of dictionaries without allocating for each. It belongs to one goroutine, and its zero value is
// ready for use.
type TextReader struct{}

// Text returns the text of a code below the dictionary's Len. It is read only, and valid until the next call.
func (r *TextReader) Text(d *Dict, code uint32) []byte { return stringAsBytes(d.Text(code)) }
