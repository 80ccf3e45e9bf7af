package tile

import "github.com/musterdb/muster/storage/column"

// readPlainDict reads a secDict. In an image of plainVersion each property has a dictionary of its own, as a list of texts.
func (r *imageReader) readPlainDict() {
	_, d := r.dictOfSection()
	n := int(r.u32())
	if r.version > plainVersion {
		r.fail("a plain dictionary in version %d", r.version)
	}
	if r.bad != "" {
		return
	}
	defer d.Reclaim()
	for range n {
		text := r.take(int(r.u32()))
		if r.bad != "" {
			return
		}
		if column.IsForgotten(text) {
			d.AddForgotten()
			continue
		}
		if was := d.Len(); int(d.Add(text)) != was {
			r.fail("a text is there twice")
			return
		}
	}
}
