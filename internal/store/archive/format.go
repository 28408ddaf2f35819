// Package archive writes and restores backups of either store. docs/reference/restores.md#the-archive-format describes
// the format, and why a backup needs no snapshot.
package archive

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
	"slices"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/store/storeformat"
)

const (
	magic   = "triggerd"
	version = 1
	// recordMax is MongoDB's limit for a document, plus room for the record around it.
	recordMax = 17 << 20
)

// Errors of reading an archive.
var (
	ErrNotArchive = errors.New("not an archive that `triggerd backup` wrote")
	ErrDamaged    = errors.New("the archive is damaged or incomplete")
)

// Put receives a document in the form that MongoDB stores. It must not keep doc.
type Put = func(collection string, doc []byte) error

// Header is the first record of an archive.
type Header struct {
	Archive    string    `bson:"archive"`
	Version    int       `bson:"version"`
	DataFormat int       `bson:"data_format"`
	BeganAt    time.Time `bson:"began_at"`
}

// trailer is the last record of an archive.
type trailer struct {
	Snapshot bool   `bson:"snapshot"`
	SHA256   []byte `bson:"sha256"`
	// Error is set if the backup failed.
	Error string `bson:"error,omitempty"`
}

// Summary describes an intact archive.
type Summary struct {
	Header
	Count int // of documents
	// Snapshot is set if all documents are from one instant.
	Snapshot bool
}

// writer writes the records of an archive.
type writer struct {
	zip *gzip.Writer
	sum hash.Hash
}

func (w *writer) record(v any) error {
	raw, err := bson.Marshal(v)
	if err != nil {
		return err
	}
	_, err = io.MultiWriter(w.zip, w.sum).Write(raw)
	return err
}

// Reader reads an archive.
type Reader struct {
	header Header
	in     *bufio.Reader
	sum    hash.Hash
	record bson.Raw
}

// NewReader reads the header, and rejects an archive that this version can't restore.
func NewReader(in io.Reader) (*Reader, error) {
	zip, err := gzip.NewReader(in)
	if err != nil {
		return nil, fmt.Errorf("%w (%w)", ErrNotArchive, err)
	}
	r := &Reader{in: bufio.NewReader(zip), sum: sha256.New()}
	if r.next() != nil || bson.Unmarshal(r.record, &r.header) != nil || r.header.Archive != magic {
		return nil, fmt.Errorf("%w, or its beginning is damaged", ErrNotArchive)
	}
	if r.header.Version != version {
		return nil, fmt.Errorf("the archive has version %d, and this triggerd reads version %d: use the triggerd that wrote it", r.header.Version, version)
	}
	return r, storeformat.Check(r.header.DataFormat)
}

// next adds the current record to the checksum, and reads the next one.
func (r *Reader) next() error {
	r.sum.Write(r.record)
	prefix, err := r.in.Peek(4)
	if err != nil {
		return err
	}
	size := binary.LittleEndian.Uint32(prefix)
	if size < 5 || size > recordMax {
		return errors.New("a record has an invalid length")
	}
	r.record = slices.Grow(r.record[:0], int(size))[:size]
	if _, err := io.ReadFull(r.in, r.record); err != nil {
		return err
	}
	return r.record.Validate()
}

// Each calls put for each document. The documents are known to be intact only when it returns no error.
func (r *Reader) Each(put Put) (Summary, error) {
	s := Summary{Header: r.header}
	for ; ; s.Count++ {
		if err := r.next(); err != nil {
			return s, fmt.Errorf("%w after %d documents (%w)", ErrDamaged, s.Count, err)
		}
		collection, named := r.record.Lookup("collection").StringValueOK()
		doc, ok := r.record.Lookup("document").DocumentOK()
		if !named || !ok {
			break
		}
		if err := put(collection, doc); err != nil {
			return s, err
		}
	}
	var end trailer
	if bson.Unmarshal(r.record, &end) != nil || !bytes.Equal(end.SHA256, r.sum.Sum(nil)) {
		return s, fmt.Errorf("%w: the checksum does not match", ErrDamaged)
	}
	if end.Error != "" {
		return s, fmt.Errorf("the backup failed: %s", end.Error)
	}
	if _, err := r.in.ReadByte(); !errors.Is(err, io.EOF) { // gzip checks its own checksum here
		return s, fmt.Errorf("%w: its end is invalid, or other data follows it", ErrDamaged)
	}
	s.Snapshot = end.Snapshot
	return s, nil
}

// Read reads a whole archive; see Reader.Each.
func Read(in io.Reader, put Put) (Summary, error) {
	r, err := NewReader(in)
	if err != nil {
		return Summary{}, err
	}
	return r.Each(put)
}
