package listfile

import (
	"archive/zip"
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/html/charset"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
)

// Limits of a workbook.
const (
	maxUnzippedBytes = 64 << 20
	maxSharedBytes   = 2 * MaxBytes // of the shared strings, each counted for every cell that has it
	maxSheets        = 200
	maxSheetElements = 4_000_000 // of XML in all sheets, which are read as streams
	maxOtherElements = 1_000_000 // in the other parts, which are held in memory
	maxXMLDepth      = 64
	maxStringBytes   = 128 << 10 // Excel allows 32,767 characters in a cell
)

var (
	errWorkbookDamaged = i18n.Errorf(store.ErrInvalid, "lists.workbook-damaged",
		"the file is a workbook (.xlsx) or ZIP archive that is damaged: save it again as .xlsx or CSV UTF-8")
	errWorkbookTooLarge = i18n.Errorf(store.ErrInvalid, "lists.workbook-too-large",
		"the workbook is too large: remove the other sheets and columns, split it, or save it as CSV UTF-8")
)

func isZIP(raw []byte) bool { return bytes.HasPrefix(raw, []byte("PK\x03\x04")) }

// checkWorkbook refuses other ZIP archives, and the workbooks that excelize must not be given: it
// bounds only the unzipped size, and takes malformed XML for the end of a sheet and a missing
// shared string for an empty cell.
func checkWorkbook(raw []byte) (Remarks, error) {
	if len(raw) > MaxBytes {
		return Remarks{}, errTooLarge
	}
	archive, err := zip.NewReader(bytes.NewReader(raw), int64(len(raw)))
	if err != nil {
		return Remarks{}, errWorkbookDamaged
	}
	if err := checkKind(archive); err != nil {
		return Remarks{}, err
	}
	c := workbookCheck{sizes: map[int]int{}, uses: map[int]int{}}
	var size uint64
	for _, f := range archive.File {
		if size += min(f.UncompressedSize64, maxUnzippedBytes+1); size > maxUnzippedBytes { // archive/zip reads no more than is declared
			return Remarks{}, errWorkbookTooLarge
		}
		if err := c.part(f); err != nil {
			return Remarks{}, err
		}
	}
	if c.stringsUsed > c.strings {
		return Remarks{}, errWorkbookDamaged
	}
	var sharedBytes int64
	for index, cells := range c.uses {
		sharedBytes += int64(cells) * int64(c.sizes[index])
	}
	if sharedBytes > maxSharedBytes {
		return Remarks{}, errWorkbookTooLarge
	}
	var remarks Remarks
	if c.uncalculated {
		remarks.warn(i18n.Errorf(nil, "lists.uncalculated",
			"the workbook has formulas without results, which are read as empty cells: open it in a spreadsheet program and save it"))
	}
	return remarks, nil
}

func checkKind(archive *zip.Reader) error {
	has := func(name string) bool {
		return slices.ContainsFunc(archive.File, func(f *zip.File) bool { return strings.EqualFold(strings.ReplaceAll(f.Name, `\`, "/"), name) })
	}
	switch {
	case has("xl/workbook.xml"):
		return nil
	case has("xl/workbook.bin"):
		return i18n.Errorf(store.ErrInvalid, "lists.file-xlsb", "the file is a binary workbook (.xlsb): save it as .xlsx or CSV UTF-8")
	case has("mimetype") && has("content.xml"):
		return i18n.Errorf(store.ErrInvalid, "lists.file-ods", "the file is an OpenDocument file (.ods): save it as .xlsx or CSV UTF-8")
	}
	return i18n.Errorf(store.ErrInvalid, "lists.file-archive",
		"the file is a ZIP archive or a document, but not an Excel workbook: extract the list, or save it as .xlsx or CSV UTF-8")
}

// workbookCheck counts what the XML parts of a workbook hold.
type workbookCheck struct {
	sheetElements, otherElements int
	rowValues                    int         // in the current row
	stringBytes                  int         // in the current shared string
	awaitsResult                 bool        // the current cell has a formula, and no value so far
	cellType                     string      // of the current cell: "s" is a shared string, and "str" the text of a formula
	strings, stringsUsed         int         // the number of shared strings, and one more than the highest index in a cell
	sizes, uses                  map[int]int // of each shared string
	uncalculated                 bool
}

func (c *workbookCheck) part(f *zip.File) error {
	name := strings.ToLower(strings.ReplaceAll(f.Name, `\`, "/"))
	r, err := f.Open()
	if err != nil {
		return errWorkbookDamaged
	}
	defer r.Close()
	// Every part is counted, because a relationship can name any file as a sheet. Only the parts with
	// cells must be well-formed: others may be images, or XML in UTF-16.
	hasCells := path.Ext(name) == ".xml" && (strings.HasPrefix(name, "xl/worksheets/") || name == "xl/sharedstrings.xml")
	decoder := xml.NewDecoder(r)
	decoder.CharsetReader = charset.NewReaderLabel
	var open []string
	for {
		token, err := decoder.Token()
		if err != nil {
			if hasCells && !errors.Is(err, io.EOF) {
				return errWorkbookDamaged
			}
			return nil
		}
		switch token := token.(type) {
		case xml.StartElement:
			open = append(open, token.Name.Local)
			c.start(token, open[0] == "worksheet" && strings.HasPrefix(name, "xl/worksheets/"))
		case xml.EndElement:
			open = open[:len(open)-1]
			c.uncalculated = c.uncalculated || token.Name.Local == "c" && c.awaitsResult
		case xml.CharData:
			c.text(token, open)
		}
		if len(open) > maxXMLDepth || c.sheetElements > maxSheetElements || c.otherElements > maxOtherElements ||
			c.rowValues > maxColumns || c.stringBytes > maxStringBytes {
			return errWorkbookTooLarge
		}
	}
}

// text counts character data inside the open elements.
func (c *workbookCheck) text(data xml.CharData, open []string) {
	switch {
	case len(open) < 2:
	case open[1] == "si":
		c.stringBytes += len(data)
		c.sizes[c.strings-1] = c.stringBytes
	case open[1] == "sheetData" && open[len(open)-1] == "v":
		c.awaitsResult = false
		if index, err := strconv.Atoi(string(data)); err == nil && c.cellType == "s" {
			c.stringsUsed = max(c.stringsUsed, index+1)
			c.uses[index]++
		}
	}
}

func (c *workbookCheck) start(e xml.StartElement, inSheet bool) {
	if inSheet {
		c.sheetElements++
	} else {
		c.otherElements++
	}
	switch e.Name.Local {
	case "si":
		c.strings, c.stringBytes = c.strings+1, 0
	case "row":
		c.rowValues = 0
	case "c":
		c.awaitsResult = false
		c.cellType = ""
		for _, a := range e.Attr {
			if a.Name.Local == "t" {
				c.cellType = a.Value
			}
		}
	case "f":
		c.awaitsResult = inSheet
	case "v":
		if c.awaitsResult = c.awaitsResult && c.cellType != "str"; inSheet { // text may be empty
			c.rowValues++
		}
	}
}
