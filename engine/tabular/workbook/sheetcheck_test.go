package workbook_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"runtime"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"github.com/musterdb/muster/engine/tabular"
)

// withRows returns a workbook whose sheet Data has more XML behind its rows "id" and text. The shared text has the number 1.
func withRows(t *testing.T, text, more string) []byte {
	t.Helper()
	whole := sheets(t, map[string][][]any{"Data": {{"id"}, {text}}, "Other": {{"id"}, {"c1"}}}, "Data", "Other")
	in, err := zip.NewReader(bytes.NewReader(whole), int64(len(whole)))
	must(t, err)
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	for _, f := range in.File {
		rc, err := f.Open()
		must(t, err)
		part, err := io.ReadAll(rc)
		must(t, err)
		if f.Name == "xl/worksheets/sheet1.xml" {
			part = bytes.Replace(part, []byte("</sheetData>"), []byte(more+"</sheetData>"), 1)
		}
		w, err := z.Create(f.Name)
		must(t, err)
		_, err = w.Write(part)
		must(t, err)
	}
	must(t, z.Close())
	return out.Bytes()
}

const sharedCell = `<c t="s"><v>1</v></c>`

func TestDamageIsNotTheEndOfASheet(t *testing.T) {
	const row = "<row>" + sharedCell + "</row>"
	for _, damage := range []string{"<<", "&", "</c>", "<row>"} {
		data := withRows(t, "c1", row+damage+row)
		if rows, err := read(data); err == nil || !strings.Contains(err.Error(), `the sheet "Data" is damaged in or after row`) {
			t.Errorf("%s: %s, %v", damage, rows, err)
		}
		if _, err := read(data, "sheet", "Other"); err != nil {
			t.Errorf("%s in another sheet: %v", damage, err)
		}
	}
}

// The part of a drawing has the same id as the first sheet, in another list, and has elements that are called row.
func TestDrawingIsNoSheet(t *testing.T) {
	f, err := excelize.OpenReader(bytes.NewReader(withRows(t, "c1", "")))
	must(t, err)
	must(t, f.AddShape("Data", &excelize.Shape{Cell: "C3", Type: "rect"}))
	var out bytes.Buffer
	must(t, f.Write(&out))
	if rows, err := read(out.Bytes()); err != nil || !strings.Contains(rows, "c1") {
		t.Errorf("%s, %v", rows, err)
	}
}

func TestSharedTextsCountForEachCell(t *testing.T) {
	text := strings.Repeat("a", 32_000)
	for name, rows := range map[string]string{
		"one row":            "<row>" + strings.Repeat(sharedCell, 2000) + "</row>",
		"rows of one number": strings.Repeat(`<row r="3">`+sharedCell+"</row>", 2000),
	} {
		if _, err := read(withRows(t, text, rows)); err == nil || !strings.Contains(err.Error(), "too many cells in row 3") {
			t.Errorf("%s: %v", name, err)
		}
	}
	data := withRows(t, text, strings.Repeat("<row>"+sharedCell+"</row>", 5000))
	r, err := tabular.NewReader(bytes.NewReader(data), tabular.Options{MaxMemory: 32 << 20, MaxRatio: 200})
	for err == nil {
		_, err = r.Next()
	}
	if !errors.Is(err, tabular.ErrTooLarge) {
		t.Errorf("many rows: %v", err)
	}
}

type noMemory struct{}

var errNoMemory = errors.New("no memory")

func (noMemory) Reserve(int64) error { return errNoMemory }
func (noMemory) Release(int64)       {}

func TestUnpackedPartsAreReserved(t *testing.T) {
	data := withRows(t, "c1", strings.Repeat(" ", 1<<20))
	if _, err := tabular.NewReader(bytes.NewReader(data), tabular.Options{Account: noMemory{}}); !errors.Is(err, errNoMemory) {
		t.Errorf("%v", err)
	}
}

func TestFormulaWithoutAResult(t *testing.T) {
	const refused = "3! column id: the formula has no stored result"
	for cell, want := range map[string]string{
		`<c r="A3"><f>1+1</f><v></v></c>`:        refused,
		`<c r="A3"><f>1+1</f><v/></c>`:           refused,
		`<c r="A3" t="str"><f>1+1</f></c>`:       refused,
		`<c r="A3"><f>1+1</f><v>2</v></c>`:       "3: 2",
		`<c r="A3"><f>1-1</f><v>0</v></c>`:       "3: 0",
		`<c r="A3" t="str"><f>""</f><v></v></c>`: "4: c1\nonly the sheet",
	} {
		got, err := read(withRows(t, "c1", `<row r="3">`+cell+`</row><row r="4">`+sharedCell+`</row>`))
		if err != nil || !strings.Contains(got, want) {
			t.Errorf("%s: %s, %v", cell, got, err)
		}
	}
}

// TestMemoryPerByteOfXML: package xml would take over 20 bytes for each of these.
func TestMemoryPerByteOfXML(t *testing.T) {
	const size, mostPerByte = 16 << 20, 14
	for name, more := range map[string]string{"depth": strings.Repeat("<a>", size/3), "attributes": "<a" + strings.Repeat(` b=""`, size/5) + "/>"} {
		data := withRows(t, "c1", more)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := read(data)
		runtime.ReadMemStats(&after)
		if bytes := after.TotalAlloc - before.TotalAlloc; err == nil || !strings.Contains(err.Error(), "nests deeper") || bytes > mostPerByte*size {
			t.Errorf("%s: %d bytes for each of the input; %v", name, bytes/size, err)
		}
	}
}

func TestLimitsHoldAfterTheRows(t *testing.T) {
	for name, more := range map[string]string{"depth": strings.Repeat("<a>", 200), "attributes": "<a" + strings.Repeat(` b=""`, 70_000) + "/>"} {
		if _, err := read(withRows(t, "c1", "</sheetData>"+more+"<sheetData>")); err == nil || !strings.Contains(err.Error(), "nests deeper") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
