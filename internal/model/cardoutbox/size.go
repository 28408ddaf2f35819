package cardoutbox

// A read of an outbox is limited in units, so that neither its response nor the database's work grows with the size
// of the documents. A small document is one unit. A read ends with the document that reaches its limit.
const (
	// PageUnits is the limit of a page. One with fewer units has all the documents that were left.
	PageUnits = 100
	// UnitBytes is how many bytes of a response count as one unit.
	UnitBytes = 8 << 10
	// UnitScanBytes is how many bytes of a document that is left in the database count as one unit.
	UnitScanBytes = 160 << 10
	// InlineMax is the size of the largest change that a page contains. Of a larger one, it has only a summary.
	InlineMax = 128 << 10
	// MarksMax is more than the bytes that a Wait adds to its document.
	MarksMax = 4 << 10
)

// IsSummary reports whether the entry stands for a large document that was not read. Its Change has only the key, the
// version, and whether it supersedes earlier changes.
func (e *Entry) IsSummary() bool { return e.Size > 0 }

// Units returns how much of a read's limit the entry has used.
func (e *Entry) Units() int { return Units(len(e.Stored), e.Size) }

// Units returns the units of a document from the bytes that were read, and those that were left in the database.
func Units(read, leftInDatabase int) int {
	return max((read+UnitBytes-1)/UnitBytes, (leftInDatabase+UnitScanBytes-1)/UnitScanBytes)
}
