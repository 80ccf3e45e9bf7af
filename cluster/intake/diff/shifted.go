package diff

import (
	"context"
	"fmt"
	"slices"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
)

// A file that is read in a different time zone, or has dates instead of times, produces no pairs. To detect this, a sample of
// unpaired rows is looked up by value alone.

const (
	probeRows = 256
	// probeReach is how far from its stored event a shifted row may lie, in ms: the longest day.
	probeReach     = 25 * calendar.Hour
	mostZoneOffset = 14 * calendar.Hour
	zoneStep       = 15 * match.Minute
)

// shift is how the time of a row relates to that of an event with its values: the offset of a zone in ms, or lostPrecision.
type shift int64

const lostPrecision shift = 1

// checkShiftedTimes asks, or adds a note, if many rows equal stored events except for their times.
func (p *pass) checkShiftedTimes(ctx context.Context) error {
	unexplained := p.nearExtent - p.sameValues()
	// A later part would find the rows of the earlier ones.
	if unexplained <= p.sameValues() || p.isIdentified() || !p.Options.replaceRange.Empty() || p.part.isLater() {
		return nil
	}
	q, probes, err := p.probe(unexplained)
	if err != nil || len(probes) == 0 {
		return err
	}
	answer, err := p.Ask(ctx, q)
	if err != nil || len(answer.Candidates.Group) != len(probes) {
		return err
	}

	by, shifted := p.commonestShift(probes, &answer.Candidates)
	// An export also has new rows, and daylight saving time splits the others between two offsets.
	if shifted.count == 0 || 5*shifted.count < int64(len(probes)) {
		return nil
	}
	why := "one of the two has only the day, or is rounded"
	if by != lostPrecision {
		why = "they lie " + calendar.FormatDuration(max(int64(by), -int64(by))) + " apart, as in another time zone"
	}
	finding := fmt.Sprintf("%d of %s equal a stored event but for the time: %s", shifted.count, counted(int64(len(probes)), "row tried", "rows tried"), why)
	// A file of one instant may be the next of an hourly series.
	mayBeSeries := shifted.count == 1 || by != lostPrecision && !p.spansTime()
	areNew := mayBeSeries || p.Options.Accepted.Settles(QuestionShiftedTimes, why, tabular.TopicSimilarEvents)
	if areNew {
		p.tally.note(finding + "; counted as new")
		return nil
	}
	d := doubt{
		code: QuestionShiftedTimes, problem: finding, example: &shifted.first, columns: []string{"time"},
		hint: "if they are the stored events, write or read the times as before, for example with timezone = '…'",
	}
	d.rows.add(shifted.first.position)
	key, err := p.uniqueColumn(ctx)
	if err != nil {
		return err
	}
	if key != "" {
		byKey := listOption(ast.OptionKey, []string{key})
		d.answers = []diag.Answer{
			p.declaring(ast.RowsCorrected, "they are the stored events, which get the times of the file", rowsOption(ast.RowsCorrected), byKey),
			p.declaring(ast.RowsRepeat, "they are the stored events, which keep their times", rowsOption(ast.RowsRepeat), byKey),
		}
	}
	further := tabular.TopicSimilarEvents.Answer(ast.RowsOverlap, furtherEvents)
	d.answers = slices.Concat(d.answers, []diag.Answer{further}, p.allNewAnswers())
	return p.stop(ctx, d)
}

const furtherEvents = "they are further events; only rows with the same time are in already"

// askAboutLostSeconds stops a load that would take rows for stored events at other times, unless it is declared to export them again.
func (p *pass) askAboutLostSeconds(ctx context.Context) error {
	if rows := p.Options.rows; !p.ruling.rounded || p.equalRounded.count == 0 || rows == ast.RowsRepeat || rows == ast.RowsCorrected {
		return nil
	}
	return p.stop(ctx, doubt{
		code: QuestionShiftedTimes, rows: p.roundedRows, example: &p.equalRounded.first, columns: []string{"time"},
		problem: counted(p.equalRounded.count, "row equals", "rows equal") + " a stored event but for seconds that one of the two may have lost",
		answers: append([]diag.Answer{
			p.rowsAnswer(ast.RowsCorrected, "they are the stored events, and rows with other values replace theirs"),
			p.rowsAnswer(ast.RowsRepeat, "they are the stored events, and rows with other values are left out"),
			tabular.TopicSimilarEvents.Answer(ast.RowsOverlap, furtherEvents),
		}, p.allNewAnswers()...),
	})
}

// uniqueColumn returns the name of a column that could serve as a key, or "".
func (e *events) uniqueColumn(ctx context.Context) (string, error) {
	file, err := e.profile(ctx)
	if err != nil {
		return "", err
	}
	for c, column := range e.columns {
		if file.unique.Has(c) && !e.hasID {
			return column.Name, nil
		}
	}
	return "", nil
}

// probe samples the unpaired rows evenly. It returns a request for them, and their positions and times.
func (p *pass) probe(unexplained int64) (q *Question, probes []entry, _ error) {
	reach := p.stored.Widened(probeReach)
	var blocks []int
	for number, block := range p.held.blocks {
		if block.span.Overlaps(reach) {
			blocks = append(blocks, number)
		}
	}
	blockStride := len(blocks)/MaxBlocks + 1
	rowStride := int(unexplained)/blockStride/probeRows + 1

	q = p.question()
	q.Lookup = match.Lookup{ByKey: true, Within: p.span.Widened(probeReach)}
	for c := range q.Columns {
		q.Columns[c].Key = true
	}
	passed := 0
	for b := 0; b < len(blocks); b += blockStride {
		number := blocks[b]
		track, err := p.held.track(number)
		if err != nil {
			return nil, nil, err
		}
		var rows []uint32
		for row, ms := range track.Times {
			at := positionOf(number, row)
			if !reach.Has(ms) || p.verdicts.of(at) != unpaired {
				continue
			}
			if passed%rowStride == 0 {
				rows = append(rows, uint32(row))
				probes = append(probes, entry{position: at, time: ms})
			}
			passed++
		}
		if len(rows) > 0 {
			q.Blocks = append(q.Blocks, Block{Columns: p.held.blocks[number].columns, Change: encode(nil, change.Pick(track, rows))})
		}
	}
	return q, probes, nil
}

// commonestShift returns the shift that most rows have. A row with several is one of a regular series, and does not count.
func (p *pass) commonestShift(probes []entry, found *match.Candidates) (commonest shift, _ occurrences) {
	byShift := map[shift]occurrences{}
	for row, probe := range probes {
		if found.Group[row] == match.NoGroup || found.Distance[row] > 0 {
			continue
		}
		eventTimes := map[shift]int64{}
		from, to := found.Events(found.Group[row])
		for _, ms := range found.Times[from:to] {
			if by := p.shiftOf(probe.time, ms); by != 0 {
				eventTimes[by] = ms
			}
		}
		if len(eventTimes) > 1 {
			continue
		}
		for by, ms := range eventTimes {
			rows := byShift[by]
			rows.add(1, &entry{position: probe.position, time: ms})
			byShift[by] = rows
			if rows.count > byShift[commonest].count {
				commonest = by
			}
		}
	}
	return commonest, byShift[commonest]
}

// shiftOf returns 0 if two times have nothing to do with each other.
func (p *pass) shiftOf(row, event int64) shift {
	earlier, later := min(row, event), max(row, event)
	zone := p.Options.zone
	switch apart := later - earlier; {
	case apart == 0:
		return 0
	case earlier == zone.Midnight(zone.DayOf(later)), later == roundings[0].of(earlier):
		return lostPrecision
	case apart%zoneStep == 0 && apart <= mostZoneOffset:
		return shift(row - event)
	}
	return 0
}

func (e *events) spansTime() bool { return e.span.To > e.span.From+1 }
