package column

// Derived is what readers have computed from a dictionary's texts, and keep for later readers. It must not outlive any of the texts.
type Derived interface {
	// Drop is called once, when the dictionary forgets texts or is freed. It runs within a commit, so it must not wait for readers.
	// swept is the dictionary that Without has made to take its place, or nil.
	Drop(swept *Dict)
}

// noMoreDerived takes the place of what was derived from a freed dictionary, which pins may still read.
var noMoreDerived = new(Derived)

// Derived returns what is attached to the dictionary, or nil. Any goroutine may ask.
func (d *Dict) Derived() Derived {
	if attached := d.derived.Load(); attached != nil {
		return *attached
	}
	return nil
}

// Attach makes x the dictionary's Derived, unless it has one or is freed. Any goroutine may call it.
func (d *Dict) Attach(x Derived) { d.derived.CompareAndSwap(nil, &x) }

func (d *Dict) dropDerived(next *Derived, swept *Dict) {
	if old := d.derived.Swap(next); old != nil && old != noMoreDerived {
		(*old).Drop(swept)
	}
}

// Gone returns a bit for each code whose text was forgotten or swept out; trailing words may be missing. It is for the writer, and read only.
func (d *Dict) Gone() []uint64 { return d.gone }
