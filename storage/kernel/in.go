package kernel

// in8Go looks up eight codes a step; w+w+t is one instruction and needs no shift.
func in8Go(out []uint64, x []uint8, t *Table8) {
	k := 0
	for ; len(x) >= 64; x = x[64:] {
		s := x[:64:64]
		w := uint64(0)
		for j := 56; j >= 0; j -= 8 {
			w = w<<8 | in8Step(s[j:j+8:j+8], t)
		}
		out[k] = w
		k++
	}
	if len(x) > 0 {
		w := uint64(0)
		for j, c := range x {
			w |= uint64(t.has[c]) << j
		}
		out[k] = w
	}
}

func in8Step(p []uint8, t *Table8) uint64 {
	_ = p[7]
	a := uint64(t.has[p[3]])
	b := uint64(t.has[p[7]])
	a = uint64(t.has[p[2]]) + a + a
	b = uint64(t.has[p[6]]) + b + b
	a = uint64(t.has[p[1]]) + a + a
	b = uint64(t.has[p[5]]) + b + b
	a = uint64(t.has[p[0]]) + a + a
	b = uint64(t.has[p[4]]) + b + b
	return a | b<<4
}

func in16Go(out []uint64, x []uint16, set *[RowWords]uint64) {
	k := 0
	for ; len(x) >= 64; x = x[64:] {
		w := uint64(0)
		for _, c := range x[:64:64] {
			w = w>>1 | set[c>>6]>>(c&63)<<63
		}
		out[k] = w
		k++
	}
	if len(x) > 0 {
		w := uint64(0)
		for j, c := range x {
			w |= set[c>>6] >> (c & 63) & 1 << j
		}
		out[k] = w
	}
}

func few16Go(out []uint64, x []uint16, t *Table16) {
	for k := 0; k < len(x); k += 64 {
		w := uint64(0)
		for j, c := range x[k:min(k+64, len(x))] {
			if t.has(c) {
				w |= 1 << j
			}
		}
		out[k>>6] = w
	}
}

func in32Go(out []uint64, x []uint32, set []uint64) {
	for k := 0; k < len(x); k += 64 {
		w := uint64(0)
		for j, c := range x[k:min(k+64, len(x))] {
			if i := uint(c >> 6); i < uint(len(set)) {
				w |= set[i] >> (c & 63) & 1 << j
			}
		}
		out[k>>6] = w
	}
}
