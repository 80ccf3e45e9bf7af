package main

import (
	"archive/zip"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// formats write order lines as various programs do, by the name of the file.
var formats = map[string]func(table) string{
	"plain.csv":    func(t table) string { return t.csv(orderColumns) },
	"tabs.tsv":     func(t table) string { return t.separated(orderColumns, '\t') },
	"packed.gz":    func(t table) string { return gzipped(t.csv(orderColumns)) },
	"array.json":   func(t table) string { return jsonOf(t) },
	"sheet.xlsx":   func(t table) string { return workbookOf(t.cells(orderColumns)) },
	"windows.csv":  func(t table) string { return "\ufeff" + strings.ReplaceAll(t.csv(orderColumns), "\n", "\r\n") },
	"report.csv":   func(t table) string { return "Orders of March\n\n" + t.csv(orderColumns) + "Total,,,,12.50,\n" },
	"american.csv": func(t table) string { return t.withTimes("1/2/2006 3:04:05 PM", 0).csv(orderColumns) },
	"zoned.csv":    func(t table) string { return t.withTimes(time.RFC1123Z, 0).csv(orderColumns) },
	"nulls.csv":    func(t table) string { return strings.ReplaceAll(t.csv(orderColumns), ",1.99,paid", ",NULL,NULL") },
	"ragged.csv":   func(t table) string { return strings.ReplaceAll(t.csv(orderColumns), ",p3,", ",") },
	"quotes.csv":   func(t table) string { return strings.ReplaceAll(t.csv(orderColumns), ",p3,", `,"p3,`) },
	"letters.csv": func(t table) string {
		return t.withAll("status", "Dear Zoë,\n\nit is \"paid\"; thanks").csv(orderColumns)
	},
	"german.csv": func(t table) string {
		t = t.with("price", func(r row) string { return strings.ReplaceAll(r["price"], ".", ",") + " €" })
		return t.withTimes("02.01.2006 15:04:05", 0).separated(orderColumns, ';')
	},
}

// formatScenarios load two overlapping nights in each format, into a type that takes its columns from them.
func formatScenarios(seed uint64) (all []scenario) {
	lines := orders(randomFor(seed, "formats"), "A", 120)
	for _, file := range slices.Sorted(maps.Keys(formats)) {
		var loads []load
		for _, night := range []table{lines.during(0, 6), lines.during(3, 8)} {
			loads = append(loads, load{table: "sale", file: file, content: formats[file](night), clause: skipBad})
		}
		all = append(all, byEachWay("format/"+file, "", loads, uploadWay, batchWay)...)
	}
	for _, ending := range []string{"csv", "ndjson", "parquet", "arrow", "csv.zst"} {
		all = append(all, scenario{name: "format/exported." + ending, files: map[string]string{"in.csv": lines.csv(orderColumns)}, steps: []step{
			setUp(""),
			script(shopBase, "COPY purchase FROM 'in.csv'"),
			script(shopBase, "COPY (SELECT contact, time, order_no, sku, price, status FROM purchase) TO 'out."+ending+"'"),
			script(shopBase, "COPY sale FROM 'out."+ending+"'"),
			script(shopBase, "COPY purchase FROM 'out."+ending+"'"),
		}})
	}
	return all
}

// The writers below get plain values and write to memory, so they cannot fail.

func jsonOf(value any) string {
	text, _ := json.Marshal(value)
	return string(text)
}

func gzipped(text string) string {
	var out strings.Builder
	w := gzip.NewWriter(&out)
	_, _ = io.WriteString(w, text)
	_ = w.Close()
	return out.String()
}

// workbookOf returns the smallest workbook with these cells.
func workbookOf(lines [][]string) string {
	const (
		space = `xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"`
		links = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
		link  = `<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships"><Relationship Id="rId1" Type="` + links + `/%s" Target="%s"/></Relationships>`
	)
	var rows, out strings.Builder
	for i, line := range lines {
		fmt.Fprintf(&rows, `<row r="%d">`, i+1)
		for _, cell := range line {
			form := `<c t="inlineStr"><is><t>%s</t></is></c>`
			if _, err := strconv.ParseFloat(cell, 64); err == nil {
				form = `<c><v>%s</v></c>`
			}
			fmt.Fprintf(&rows, form, html.EscapeString(cell))
		}
		rows.WriteString("</row>")
	}
	archive := zip.NewWriter(&out)
	for _, part := range [][2]string{
		{"_rels/.rels", fmt.Sprintf(link, "officeDocument", "xl/workbook.xml")},
		{"xl/_rels/workbook.xml.rels", fmt.Sprintf(link, "worksheet", "worksheets/sheet1.xml")},
		{"xl/workbook.xml", `<workbook ` + space + ` xmlns:r="` + links + `"><sheets><sheet name="Orders" sheetId="1" r:id="rId1"/></sheets></workbook>`},
		{"xl/worksheets/sheet1.xml", `<worksheet ` + space + `><sheetData>` + rows.String() + `</sheetData></worksheet>`},
	} {
		w, _ := archive.Create(part[0])
		_, _ = io.WriteString(w, part[1])
	}
	_ = archive.Close()
	return out.String()
}
