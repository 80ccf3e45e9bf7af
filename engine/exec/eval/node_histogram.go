package eval

// countFromHistogram counts a chunk's matches without scanning. That works if the whole condition tests one
// dictionary-encoded attribute, the chunk has a histogram of its codes, and no contact in it is deleted.
func (w *Worker) countFromHistogram(s *Source) (n uint64, ok bool, err error) {
	l, isText := w.prog.where.(*textLeaf)
	if !isText || s.isBlock || l.Props != nil || w.view.ChunkLive(s.chunk) != s.n {
		return 0, false, nil
	}
	c := w.view.AttrChunk(l.Attr, s.chunk).Values()
	if c == nil || c.Histogram() == nil {
		return 0, false, nil
	}
	codes, err := l.codeSet(w, c)
	if err != nil {
		return 0, false, err
	}
	histogram := c.Histogram()
	for code, rows := range histogram[:min(len(histogram), c.Dict().Len())] {
		if codes.Has(uint32(code)) != l.negated {
			n += uint64(rows)
		}
	}
	return n, true, nil
}
