package listfile

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"
)

func TestSharedStringsCountForEachCell(t *testing.T) {
	f, cells := excelize.NewFile(), slices.Repeat([]string{strings.Repeat("x", 32_000)}, maxColumns)
	rowErr := f.SetSheetRow("Sheet1", "A1", &cells)
	file, err := f.WriteToBuffer()
	if err := errors.Join(rowErr, err); err != nil {
		t.Fatal(err)
	}
	if _, err := checkWorkbook(file.Bytes()); !errors.Is(err, errWorkbookTooLarge) {
		t.Errorf("a workbook of %d bytes: %v", file.Len(), err)
	}
}

func TestRecordOfSeveralLinesIsBounded(t *testing.T) {
	lines := strings.Split(strings.Repeat(strings.Repeat(",", maxLineBytes/2)+"\"\n\"", 3), "\n")
	if cells, _, err := readRecord(lines, ','); err == nil {
		t.Errorf("read %d cells", len(cells))
	}
}
