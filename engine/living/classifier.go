package living

import (
	"slices"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// classifier finds the classes of several contacts at all gates. It goes attribute by attribute, so that their reads wait for memory
// together and take the same branches.
type classifier struct {
	gates   int
	chunks  []*column.Chunk // by attribute, then contact
	classes []*ruledOut     // by contact, then gate
	fetcher column.Fetcher
}

// of returns the classes of contact i.
func (k *classifier) of(i int) []*ruledOut { return k.classes[i*k.gates:][:k.gates] }

// classify takes rows that ascend. It also brings their ids from memory, and the sets that many segments read.
func (k *classifier) classify(s *site, rows []uint32, clock int64) {
	k.gates, k.chunks = len(s.net.gates), k.chunks[:0]
	for _, g := range s.net.gates {
		k.addChunks(s, s.net.attrs[g.attr], rows)
	}
	for _, attr := range s.net.frequentSets {
		k.addChunks(s, attr, rows)
	}
	for chunks := range slices.Chunk(k.chunks, len(rows)) {
		for i, row := range rows {
			k.fetcher.Add(chunks[i], int(row&0xffff))
		}
	}
	for _, row := range rows {
		k.fetcher.Add(s.view.IDColumn(int(row>>16)).Chunk(), int(row&0xffff))
	}
	k.fetcher.Fetch()
	for chunks := range slices.Chunk(k.chunks[k.gates*len(rows):], len(rows)) {
		for i, row := range rows {
			k.fetcher.AddSet(chunks[i], int(row&0xffff))
		}
	}
	k.fetcher.Fetch()
	k.classes = slices.Grow(k.classes[:0], k.gates*len(rows))[:k.gates*len(rows)]
	for at, g := range s.net.gates {
		for i, row := range rows {
			k.classes[i*k.gates+at] = s.knownClass(at, g, g.class(k.chunks[at*len(rows)+i], int(row&0xffff), clock))
		}
	}
}

func (k *classifier) addChunks(s *site, attr schema.AttrID, rows []uint32) {
	var chunk *column.Chunk
	for i, row := range rows {
		if i == 0 || row>>16 != rows[i-1]>>16 {
			if chunk = s.view.Column(attr, int(row>>16)); chunk != nil {
				kernel.FetchValue(chunk)
			}
		}
		k.chunks = append(k.chunks, chunk)
	}
}
