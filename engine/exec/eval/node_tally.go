package eval

// tally counts the contacts of a chunk that satisfy the whole condition without a scan, where it tests the codes of
// one attribute, the chunk counts its codes, and all its contacts live.
func (w *Worker) tally(s *Source) (n uint64, ok bool, err error) {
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
	known := c.Histogram()
	for code, rows := range known[:min(len(known), c.Dict().Len())] {
		if codes.Has(uint32(code)) != l.neg {
			n += uint64(rows)
		}
	}
	return n, true, nil
}
