package listfile

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/store"
)

func archive(files map[string]string) []byte {
	var raw bytes.Buffer
	w := zip.NewWriter(&raw)
	for name, content := range files {
		f, _ := w.Create(name) // a Buffer does not fail
		_, _ = io.WriteString(f, content)
	}
	_ = w.Close()
	return raw.Bytes()
}

// workbook writes the parts of an .xlsx directly, so that the tests do not depend on how excelize
// writes them. Its sheets are named S1, S2 and so on. Styles 1 to 3 are a date, six digits with
// leading zeros, and a number with a thousands separator.
func workbook(sharedStrings string, sheets ...string) []byte {
	const (
		main      = `xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"`
		relations = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
		list      = `<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships">`
	)
	files := map[string]string{
		"_rels/.rels":          list + `<Relationship Id="r" Type="` + relations + `/officeDocument" Target="xl/workbook.xml"/></Relationships>`,
		"xl/sharedStrings.xml": "<sst " + main + ">" + sharedStrings + "</sst>",
		"xl/styles.xml": "<styleSheet " + main + `><numFmts><numFmt numFmtId="164" formatCode="000000"/></numFmts>` +
			`<cellXfs><xf numFmtId="0"/><xf numFmtId="14"/><xf numFmtId="164"/><xf numFmtId="3"/></cellXfs></styleSheet>`,
	}
	var names, targets string
	for i, rows := range sheets {
		names += fmt.Sprintf(`<sheet name="S%d" sheetId="%[1]d" r:id="r%[1]d"/>`, i+1)
		targets += fmt.Sprintf(`<Relationship Id="r%d" Type="%s/worksheet" Target="worksheets/sheet%[1]d.xml"/>`, i+1, relations)
		files[fmt.Sprintf("xl/worksheets/sheet%d.xml", i+1)] = "<worksheet " + main + "><sheetData>" + rows + "</sheetData></worksheet>"
	}
	files["xl/workbook.xml"] = "<workbook " + main + ` xmlns:r="` + relations + `"><sheets>` + names + "</sheets></workbook>"
	files["xl/_rels/workbook.xml.rels"] = list + targets + "</Relationships>"
	return archive(files)
}

// sheetRow writes a row. A cell that begins with "<c" is XML, and any other is an inline string.
func sheetRow(cells ...string) string {
	for i, cell := range cells {
		if !strings.HasPrefix(cell, "<c") {
			cells[i] = `<c t="inlineStr"><is><t>` + cell + "</t></is></c>"
		}
	}
	return "<row>" + strings.Join(cells, "") + "</row>"
}

func TestWorkbooks(t *testing.T) {
	const shared = `<si><t>a@x.vn</t></si><si><r><rPr><b/></rPr><t xml:space="preserve">Vũ </t></r><r><t>Thu</t></r><rPh><t>phonetic</t></rPh></si>`
	staff := sheetRow("Danh sách nhân viên") + "<row/>" + sheetRow("Email", "Họ và tên", "Mật khẩu", "Quota (MiB)", "Disabled") +
		sheetRow(`<c t="s"><v>0</v></c>`, `<c t="s"><v>1</v></c>`, "<c><v>123456789012345</v></c>", `<c s="3"><v>2048</v></c>`, `<c t="b"><v>1</v></c>`) +
		sheetRow(`<c t="str"><f>A1</f><v>b@x.vn</v></c>`, "Lª ThÞ Th\u00ad", `<c s="2"><v>42</v></c>`) +
		sheetRow("c@x.vn", "", `<c s="1"><v>32874</v></c>`) + sheetRow("d@x.vn", "", "<c><v>1.2345678901234567E+19</v></c>") +
		`<row r="20"><c r="A20" t="inlineStr"><is><t>e@x.vn</t></is></c><c r="E20" t="b"><v>0</v></c></row>`
	const read = "a@x.vn Vũ Thu password=123456789012345 2GiB suspended | b@x.vn Lê Thị Thư password=000042 | " +
		"refuse:password-converted | refuse:password-converted | e@x.vn"
	former := sheetRow("Email") + sheetRow("old@x.vn")
	for _, c := range []struct {
		name        string
		raw         []byte
		sheet, want string
	}{
		{"cells", workbook(shared, staff), "", read},
		{"several sheets", workbook(shared, sheetRow("Instructions"), "", staff, former), "", read + " | note:ignored-sheet | warn:other-sheet"},
		{"a chosen sheet", workbook(shared, staff, former), "s2", "old@x.vn | note:ignored-sheet"},
		{"a missing sheet", workbook("", former), "S2", "error:no-sheet"},
		{"a formula without a result", workbook("", former+sheetRow("<c><f>A1</f><v/></c>")), "", "old@x.vn | warn:uncalculated"},
		{"malformed XML", workbook("", former+"<row><c>"), "", "error:workbook-damaged"},
		{"a missing shared string", workbook("", former+sheetRow(`<c t="s"><v>0</v></c>`)), "", "error:workbook-damaged"},
		{"truncated", workbook("", former)[:300], "", "error:workbook-damaged"},
		{"a cell far to the right", workbook("", former+`<row><c r="XFD3"><v>1</v></c></row>`), "", "error:workbook-too-large"},
		{"a huge string", workbook("<si><t>"+strings.Repeat("a", maxStringBytes+1)+"</t></si>", former), "", "error:workbook-too-large"},
		{"no rows", workbook("", ""), "", "error:empty"},
		{".ods", archive(map[string]string{"mimetype": "", "content.xml": ""}), "", "error:file-ods"},
		{".zip", archive(map[string]string{"staff.csv": ""}), "", "error:file-archive"},
		{".xls", []byte(oleMagic + "\xa1\xb1"), "", "error:file-xls"},
		{"encrypted", []byte(oleMagic + "\xa1\xb1" + encryptedStream), "", "error:file-encrypted"},
	} {
		if got := summary(c.raw, Options{Sheet: c.sheet}); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, c.want)
		}
	}
	if l, err := ReadAccounts(workbook(shared, staff), ""); err != nil || l.Entries[4].Line != 20 {
		t.Errorf("lines are not the sheet's row numbers: %+v, %v", l, err)
	}
	if got := aliasesOf(workbook(shared, staff, sheetRow("Bí danh", "Người nhận")+sheetRow("info@x.vn", "a@x.vn"))); got != "info@x.vn[a@x.vn]" {
		t.Errorf("aliases in the second sheet: %s", got)
	}
}

func TestUnzippedSizeIsBounded(t *testing.T) {
	var raw bytes.Buffer
	w := zip.NewWriter(&raw)
	if _, err := w.CreateRaw(&zip.FileHeader{Name: "xl/workbook.xml", Method: zip.Deflate, UncompressedSize64: maxUnzippedBytes + 1}); err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	if got := summary(raw.Bytes(), Options{}); got != "error:workbook-too-large" {
		t.Error(got)
	}
}

func FuzzWorkbook(f *testing.F) {
	f.Add("<si><t>a@x.vn</t></si>", sheetRow("email", "quota")+sheetRow(`<c r="A2" t="s"><v>0</v></c>`, `<c s="1"><v>1</v></c>`))
	f.Fuzz(func(t *testing.T, sharedStrings, rows string) {
		if _, err := ReadAccounts(workbook(sharedStrings, rows), ""); err != nil && !errors.Is(err, store.ErrInvalid) {
			t.Error(err)
		}
	})
}
