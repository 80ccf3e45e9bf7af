//go:build !amd64 || noasm

package kernel

func (e *Expansion) wideExpand(dst []byte, ends []int32, spans []Span, limit int) ([]byte, int) {
	return e.expandGo(dst, ends, spans, limit)
}
