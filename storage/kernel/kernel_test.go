package kernel

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"testing"

	"golang.org/x/sys/cpu"

	"github.com/musterdb/muster/storage/testseed"
)

// lengths are those at which a loop over words, bytes or lanes may go wrong.
var lengths = []int{0, 1, 2, 3, 7, 8, 9, 31, 32, 33, 63, 64, 65, 127, 128, 129, 1023, 1024, 1025, 65535, 65536}

// offsets start a slice off any alignment.
var offsets = []int{0, 1, 3, 7}

type value interface {
	uint8 | uint16 | uint32 | uint64 | float64
}

// reference is the one-row version of every test into words.
func reference(n int, test func(i int) bool) []uint64 {
	out := make([]uint64, Words(n))
	for i := range n {
		if test(i) {
			out[i>>6] |= 1 << (i & 63)
		}
	}
	return out
}

// check runs f on a buffer of garbage with guard words behind and compares with the reference.
func check(t *testing.T, what string, n int, f func(out []uint64), test func(i int) bool) {
	t.Helper()
	const guard = 0xdeadbeefdeadbeef
	buf := make([]uint64, Words(n)+2)
	for i := range buf {
		buf[i] = guard
	}
	f(buf)
	for i, w := range reference(n, test) {
		if buf[i] != w {
			t.Fatalf("%s n=%d: word %d is %064b, want %064b", what, n, i, buf[i], w)
		}
	}
	if buf[Words(n)] != guard || buf[Words(n)+1] != guard {
		t.Fatalf("%s n=%d: wrote beyond its words", what, n)
	}
}

func random[T value](rng *rand.Rand, n int, edges []T, of func(uint64) T) []T {
	x := make([]T, n)
	for i := range x {
		if rng.IntN(3) == 0 {
			x[i] = edges[rng.IntN(len(edges))]
		} else {
			x[i] = of(rng.Uint64())
		}
	}
	return x
}

func testRange[T value](t *testing.T, f func([]uint64, []T, T, T), edges []T, of func(uint64) T) {
	seed := testseed.Draw(t)
	rng := rand.New(rand.NewPCG(seed, 1))
	for _, n := range lengths {
		for _, off := range offsets {
			x := random(rng, n+off, edges, of)[off:]
			for range 12 {
				b := random(rng, 2, edges, of)
				check(t, fmt.Sprintf("%v..%v", b[0], b[1]), n,
					func(out []uint64) { f(out, x, b[0], b[1]) },
					func(i int) bool { return b[0] <= x[i] && x[i] <= b[1] })
			}
		}
	}
}

// eachVersion runs a test with every version that this CPU can do.
func eachVersion(t *testing.T, test func(t *testing.T)) {
	t.Helper()
	best := active
	defer func() { active = best }()
	for _, v := range versions {
		active = v
		t.Run(v.name, test)
	}
}

// TestBest holds that the widest version is used, except AVX-512 on the processors that it slows down.
func TestBest(t *testing.T) {
	want := versions[len(versions)-1].name
	if want == "AVX-512" && !cpu.X86.HasAVX512VBMI2 {
		want = "AVX2"
	}
	if Implementation() != want {
		t.Errorf("%s is used, not %s", Implementation(), want)
	}
}

func testRanges[T value](t *testing.T, f func([]uint64, []T, T, T), edges []T, of func(uint64) T) {
	eachVersion(t, func(t *testing.T) { testRange(t, f, edges, of) })
}

func TestRange8(t *testing.T) {
	testRanges(t, Range8, []uint8{0, 1, 127, 128, 129, 254, 255}, func(u uint64) uint8 { return uint8(u) })
}

// TestRange8All holds every pair of bounds against every value.
func TestRange8All(t *testing.T) { eachVersion(t, testRange8All) }

func testRange8All(t *testing.T) {
	x := make([]uint8, 256)
	for i := range x {
		x[i] = uint8(i)
	}
	for lo := range 256 {
		for hi := range 256 {
			check(t, fmt.Sprintf("%d..%d", lo, hi), 256,
				func(out []uint64) { Range8(out, x, uint8(lo), uint8(hi)) },
				func(i int) bool { return lo <= i && i <= hi })
		}
	}
}

func TestRange16(t *testing.T) {
	testRanges(t, Range16, []uint16{0, 1, 0x7fff, 0x8000, 0xfffe, 0xffff}, func(u uint64) uint16 { return uint16(u) })
}

func TestRange32(t *testing.T) {
	testRanges(t, Range32, []uint32{0, 1, 1<<31 - 1, 1 << 31, math.MaxUint32 - 1, math.MaxUint32}, func(u uint64) uint32 { return uint32(u) })
}

func TestEdges(t *testing.T) {
	eachVersion(t, func(t *testing.T) {
		testEdges(t, Edges16, []uint16{0, 1, 0x7fff, 0x8000, 0xfffe, 0xffff}, func(u uint64) uint16 { return uint16(u) })
		testEdges(t, Edges32, []uint32{0, 1, 1<<31 - 1, 1 << 31, math.MaxUint32 - 1, math.MaxUint32}, func(u uint64) uint32 { return uint32(u) })
	})
}

func TestSplit8(t *testing.T) {
	eachVersion(t, func(t *testing.T) {
		rng := rand.New(rand.NewPCG(testseed.Draw(t), 6))
		edges := []uint8{0, 1, 127, 128, 254, 255}
		for _, n := range lengths {
			x := random(rng, n, edges, func(u uint64) uint8 { return uint8(u) })
			for _, v := range random(rng, 12, edges, func(u uint64) uint8 { return uint8(u) }) {
				other := make([]uint64, Words(n))
				check(t, fmt.Sprint("over ", v), n, func(out []uint64) { Split8(out, other, x, v) }, func(i int) bool { return x[i] > v })
				check(t, fmt.Sprint("at ", v), n, func(out []uint64) { Split8(other, out, x, v) }, func(i int) bool { return x[i] == v })
			}
		}
	})
}

func testEdges[T uint16 | uint32](t *testing.T, f func(out, at []uint64, x []T, lo, hi T), edges []T, of func(uint64) T) {
	t.Helper()
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 5))
	for _, n := range lengths {
		x := random(rng, n, edges, of)
		for range 12 {
			b := random(rng, 2, edges, of)
			lo, hi := min(b[0], b[1]), max(b[0], b[1])
			other := make([]uint64, Words(n))
			what := fmt.Sprintf("%v..%v", lo, hi)
			check(t, what, n, func(out []uint64) { f(out, other, x, lo, hi) }, func(i int) bool { return lo <= x[i] && x[i] <= hi })
			check(t, "ends of "+what, n, func(at []uint64) { f(other, at, x, lo, hi) }, func(i int) bool { return x[i] == lo || x[i] == hi })
		}
	}
}

func TestRange64(t *testing.T) {
	testRanges(t, Range64, []uint64{0, 1, 1<<63 - 1, 1 << 63, math.MaxUint64 - 1, math.MaxUint64}, func(u uint64) uint64 { return u })
}

func TestRangeF64(t *testing.T) {
	edges := []float64{
		math.Inf(-1), -math.MaxFloat64, -1, -math.SmallestNonzeroFloat64, math.Copysign(0, -1), 0,
		math.SmallestNonzeroFloat64, 1, math.MaxFloat64, math.Inf(1),
	}
	testRanges(t, RangeF64, edges, func(u uint64) float64 {
		f := math.Float64frombits(u)
		if f != f {
			return 0.5
		}
		return f
	})
}

func TestRangeI64(t *testing.T) { eachVersion(t, testRangeI64) }

func testRangeI64(t *testing.T) {
	edges := []int64{math.MinInt64, -1, 0, 1, math.MaxInt64}
	for _, n := range []int{0, 1, 63, 64, 65, 1025} {
		x := make([]int64, n)
		for i := range x {
			x[i] = edges[(i*7)%5]
		}
		for _, lo := range edges {
			for _, hi := range edges {
				check(t, fmt.Sprintf("%d..%d", lo, hi), n,
					func(out []uint64) { RangeI64(out, x, lo, hi) },
					func(i int) bool { return lo <= x[i] && x[i] <= hi })
			}
		}
	}
}

func TestIn(t *testing.T) { eachVersion(t, testIn) }

func testIn(t *testing.T) {
	seed := testseed.Draw(t)
	rng := rand.New(rand.NewPCG(seed, 2))
	for _, n := range lengths {
		for _, off := range offsets {
			testIn8(t, rng, n, off)
			testInBits(t, rng, n, off)
		}
	}
}

func testIn8(t *testing.T, rng *rand.Rand, n, off int) {
	t.Helper()
	var table Table8
	codes := 128 << rng.IntN(2)                    // sets of low codes have a way of their own
	for range rng.IntN(300 >> (5 * rng.IntN(2))) { // as have those of few
		table.Add(uint8(rng.IntN(codes)))
	}
	x := random(rng, n+off, []uint8{0, 255}, func(u uint64) uint8 { return uint8(u) })[off:]
	check(t, "in8", n, func(out []uint64) { In8(out, x, &table) }, func(i int) bool { return table.has[x[i]] == 1 })
}

// TestIn8Pairs holds every set of two codes against every code: sets of few codes have ways of their own.
func TestIn8Pairs(t *testing.T) {
	x := make([]uint8, 256)
	for i := range x {
		x[i] = uint8(i)
	}
	eachVersion(t, func(t *testing.T) {
		for a := range x {
			for b := range x {
				var table Table8
				table.Add(x[a])
				table.Add(x[b])
				check(t, fmt.Sprintf("%d, %d", a, b), 256, func(out []uint64) { In8(out, x, &table) }, func(i int) bool { return i == a || i == b })
			}
		}
	})
}

func testInBits(t *testing.T, rng *rand.Rand, n, off int) {
	t.Helper()
	var all [RowWords]uint64
	for i := range all {
		all[i] = rng.Uint64()
	}
	set := all[:rng.IntN(1025)]
	x := random(rng, n+off, []uint16{0, 65535}, func(u uint64) uint16 { return uint16(u) })[off:]
	check(t, "in16", n, func(out []uint64) { In16(out, x, &all) }, func(i int) bool { return all[x[i]>>6]>>(x[i]&63)&1 == 1 })
	var few Table16
	codes := []uint16{}
	for range rng.IntN(MostFew + 1) {
		c := uint16(rng.Uint64())
		if n > 0 && rng.IntN(4) > 0 {
			c = x[rng.IntN(n)] ^ uint16(rng.IntN(2)<<(4*rng.IntN(4))) // a value that occurs, or differs from it in one nibble
		}
		few.Add(c)
		codes = append(codes, c)
	}
	check(t, "few16", n, func(out []uint64) { Few16(out, x, &few) }, func(i int) bool { return slices.Contains(codes, x[i]) })
	y := random(rng, n+off, []uint32{0, math.MaxUint32}, func(u uint64) uint32 { return uint32(u) >> 14 })[off:]
	check(t, "in32", n, func(out []uint64) { In32(out, y, set) },
		func(i int) bool { return int(y[i]>>6) < len(set) && set[y[i]>>6]>>(y[i]&63)&1 == 1 })
}

func TestWords(t *testing.T) { eachVersion(t, testWords) }

func testWords(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 3))
	for _, n := range lengths {
		x, y := randomWords(rng, n), randomWords(rng, n)
		bit := func(w []uint64) func(int) bool { return func(i int) bool { return w[i>>6]>>(i&63)&1 == 1 } }
		xb, yb := bit(x), bit(y)
		binary := func(name string, f func(dst, x []uint64), test func(i int) bool) {
			check(t, name, n, func(out []uint64) { copy(out, x); f(out[:Words(n)], y) }, test)
		}
		binary("and", And, func(i int) bool { return xb(i) && yb(i) })
		binary("or", Or, func(i int) bool { return xb(i) || yb(i) })
		binary("andnot", AndNot, func(i int) bool { return xb(i) && !yb(i) })
		check(t, "not", n, func(out []uint64) { NotOf(out, x, n) }, func(i int) bool { return !xb(i) })
		check(t, "fill", n, func(out []uint64) { Fill(out, n) }, func(int) bool { return true })
		testCounts(t, n, x, y)
		for range 4 { // fewer and fewer bits
			And(x, randomWords(rng, n))
			testCounts(t, n, x, y)
		}
	}
}

func testCounts(t *testing.T, n int, x, y []uint64) {
	t.Helper()
	cx, cand, cnot := 0, 0, 0
	rows := []uint16{}
	for i := range n {
		a, b := int(x[i>>6]>>(i&63)&1), int(y[i>>6]>>(i&63)&1)
		cx, cand, cnot = cx+a, cand+a*b, cnot+a*(1-b)
		if a == 1 {
			rows = append(rows, uint16(i))
		}
	}
	if Count(x) != cx || AndCount(x, y) != cand || AndNotCount(x, y) != cnot || Any(x) != (cx > 0) {
		t.Fatalf("n=%d: counts are %d %d %d %v, want %d %d %d", n, Count(x), AndCount(x, y), AndNotCount(x, y), Any(x), cx, cand, cnot)
	}
	if got := AppendRows([]uint16{}, x); fmt.Sprint(got) != fmt.Sprint(rows) {
		t.Fatalf("n=%d: AppendRows differs", n)
	}
	later := []uint32{7}
	for _, r := range rows {
		later = append(later, 1<<20+uint32(r))
	}
	if got := AppendRowsFrom([]uint32{7}, x, 1<<20); !slices.Equal(got, later) {
		t.Fatalf("n=%d: AppendRowsFrom differs", n)
	}
}

func randomWords(rng *rand.Rand, n int) []uint64 {
	x := make([]uint64, Words(n))
	for i := range x {
		switch rng.IntN(5) {
		case 0:
			x[i] = ^uint64(0)
		case 1:
		case 2: // about four bits, where kernels change their ways
			x[i] = rng.Uint64() & rng.Uint64() & rng.Uint64() & rng.Uint64()
		default:
			x[i] = rng.Uint64()
		}
	}
	Trim(x, n)
	return x
}

// TestAccumulate holds every accumulator against one event at a time.
func TestAccumulate(t *testing.T) { eachVersion(t, testAccumulate) }

func testAccumulate(t *testing.T) {
	seed := testseed.Draw(t)
	rng := rand.New(rand.NewPCG(seed, 4))
	for _, n := range lengths {
		rows := make([]uint16, n)
		for i := range rows {
			rows[i] = uint16(rng.IntN(1 << (1 + rng.IntN(16))))
			if i > 0 && rng.IntN(4) == 0 {
				rows[i] = rows[i-1]
			}
		}
		sel := randomWords(rng, n)
		testCount(t, "8", rows, sel, Count8, Count8Sel)
		testCount(t, "16", rows, sel, Count16, Count16Sel)
		testCount(t, "32", rows, sel, Count32, Count32Sel)
		testSum(t, rng, rows, sel, Sum8[int64], Sum8Sel[int64])
		testSum(t, rng, rows, sel, Sum16[int64], Sum16Sel[int64])
		testSum(t, rng, rows, sel, Sum32[int64], Sum32Sel[int64])
		testSum(t, rng, rows, sel, Sum64[int64], Sum64Sel[int64])
		testNarrowSum(t, rng, rows, sel)
		testRowBits(t, rng, rows, sel)
	}
}

func selected(sel []uint64, i int) bool { return sel == nil || sel[i>>6]>>(i&63)&1 == 1 }

func testCount[T value](t *testing.T, name string, rows []uint16, sel []uint64, all func(*[Rows]T, []uint16), some func(*[Rows]T, []uint16, []uint64)) {
	t.Helper()
	var got, want [Rows]T
	all(&got, rows)
	some(&got, rows, sel)
	for i, r := range rows {
		want[r]++
		if selected(sel, i) {
			want[r]++
		}
	}
	if got != want {
		t.Fatalf("Count%s n=%d differs", name, len(rows))
	}
}

func testSum[T uint8 | uint16 | uint32 | uint64](t *testing.T, rng *rand.Rand, rows []uint16, sel []uint64,
	sum func(*[Rows]int64, []uint16, []T, int64), some func(*[Rows]int64, []uint16, []T, int64, []uint64)) {
	t.Helper()
	x := make([]T, len(rows))
	for i := range x {
		x[i] = T(rng.Uint64() >> 24)
	}
	base := rng.Int64N(2000) - 1000
	got, want := new([Rows]int64), new([Rows]int64)
	sum(got, rows, x, base)
	some(got, rows, x, base, sel)
	SumConst(got, rows, -5, sel)
	for i, r := range rows {
		v := base + int64(x[i])
		want[r] += v
		if selected(sel, i) {
			want[r] += v - 5
		}
	}
	if *got != *want {
		t.Fatalf("sums of %T n=%d differ", x, len(rows))
	}
}

// testNarrowSum holds sums of 32 bits, whose base may wrap, against those of 64.
func testNarrowSum(t *testing.T, rng *rand.Rand, rows []uint16, sel []uint64) {
	t.Helper()
	x := make([]uint16, len(rows))
	for i := range x {
		x[i] = uint16(5 + rng.IntN(1000))
	}
	narrow, whole := new([Rows]uint32), new([Rows]int64)
	base := int64(-5)
	Sum16(narrow, rows, x, uint32(base))
	Sum16(whole, rows, x, base)
	Sum16Sel(narrow, rows, x, uint32(base), sel)
	Sum16Sel(whole, rows, x, base, sel)
	SumConst(narrow, rows, 7, sel)
	SumConst(whole, rows, 7, sel)
	for i, sum := range whole {
		if int64(narrow[i]) != sum {
			t.Fatalf("row %d has %d, want %d", i, narrow[i], sum)
		}
	}
}

func testRowBits(t *testing.T, rng *rand.Rand, rows []uint16, sel []uint64) {
	t.Helper()
	var got, want, src [RowWords]uint64
	SetRowsSel(&got, rows, sel)
	for i, r := range rows {
		if selected(sel, i) {
			want[r>>6] |= 1 << (r & 63)
		}
	}
	if got != want {
		t.Fatalf("SetRowsSel n=%d differs", len(rows))
	}
	SetRows(&got, rows)
	for _, r := range rows {
		want[r>>6] |= 1 << (r & 63)
	}
	if got != want {
		t.Fatalf("SetRows n=%d differs", len(rows))
	}
	for i := range src {
		src[i] = rng.Uint64()
	}
	check(t, "gather bits", len(rows), func(out []uint64) { GatherBits(out, &src, rows) },
		func(i int) bool { return src[rows[i]>>6]>>(rows[i]&63)&1 == 1 })
}

func TestGather(t *testing.T) {
	src8, src64 := make([]uint8, Rows), make([]uint64, Rows)
	for i := range Rows {
		src8[i], src64[i] = uint8(i*7), uint64(i)*12345
	}
	rows := []uint16{0, 65535, 7, 7, 256}
	d8, d64 := make([]uint8, 5), make([]uint64, 5)
	Gather8(d8, src8, rows)
	Gather64(d64, src64, rows)
	for i, r := range rows {
		if d8[i] != src8[r] || d64[i] != src64[r] {
			t.Fatalf("row %d differs", r)
		}
	}
}

// TestGenerated holds that the committed kernels are what gen writes.
func TestGenerated(t *testing.T) {
	dir := t.TempDir()
	if out, err := exec.Command("go", "run", "./gen", dir).CombinedOutput(); err != nil {
		t.Fatalf("go run ./gen: %v %s", err, out)
	}
	for _, name := range []string{"zcompare.go", "zaccum.go"} {
		got, _ := os.ReadFile(name)
		want, err := os.ReadFile(dir + "/" + name)
		if err != nil || string(got) != string(want) {
			t.Fatalf("%s is stale: run go generate ./storage/kernel (%v)", name, err)
		}
	}
}

// TestFetch: any number of values may be asked for, none included.
func TestFetch(t *testing.T) {
	eachVersion(t, func(t *testing.T) {
		for _, n := range lengths {
			x := make([]uint16, n)
			for _, off := range offsets {
				Fetch(x[min(off, n):])
			}
		}
	})
}
