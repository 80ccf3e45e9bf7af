package source

// HasFences says whether a merge has put up a fence on the node.
func (w *Writer) HasFences() bool {
	w.fences.mu.Lock()
	defer w.fences.mu.Unlock()
	return len(w.fences.standing) > 0
}
