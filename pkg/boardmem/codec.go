package boardmem

import (
	"encoding/binary"
	"hash/maphash"
	"strings"

	"go.mongodb.org/mongo-driver/v2/x/bsonx/bsoncore"

	"github.com/triggerd/triggerd/internal/store/bsondoc"
)

// decode decodes some fields of a document, or all if fields is nil.
func decode(raw []byte, fields fieldSet, doc any) (err error) {
	if fields != nil {
		if raw, err = fields.project(make([]byte, 0, 512), raw); err != nil {
			return err
		}
	}
	return bsondoc.Unmarshal(raw, doc)
}

// elements calls visit for each element of a document, after checking its length.
func elements(doc []byte, visit func(bsoncore.Element) error) error {
	if len(doc) < 5 || int(binary.LittleEndian.Uint32(doc)) != len(doc) {
		return bsoncore.ErrInvalidLength
	}
	for rest := doc[4 : len(doc)-1]; len(rest) > 0; {
		e, next, ok := bsoncore.ReadElement(rest)
		if !ok {
			return bsoncore.ErrInvalidLength
		}
		if err := visit(e); err != nil {
			return err
		}
		rest = next
	}
	return nil
}

// fieldSet names fields of a document. Each has the set of its own fields, or nil for all.
type fieldSet map[string]fieldSet

// newFieldSet returns the set of paths such as "state" and "run.started_at".
func newFieldSet(paths ...string) fieldSet {
	set := make(fieldSet)
	for _, path := range paths {
		set.add(path)
	}
	return set
}

func (f fieldSet) add(path string) {
	name, rest, nested := strings.Cut(path, ".")
	inner, listed := f[name]
	switch {
	case !nested:
		f[name] = nil
	case !listed:
		f[name] = newFieldSet(rest)
	case inner != nil:
		inner.add(rest)
	}
}

// project appends a document that has only the fields of the set.
func (f fieldSet) project(out, doc []byte) ([]byte, error) {
	start, out := bsoncore.AppendDocumentStart(out)
	err := elements(doc, func(e bsoncore.Element) (err error) {
		switch inner, listed := f[string(e.KeyBytes())]; {
		case inner != nil && e.Value().Type == bsoncore.TypeEmbeddedDocument:
			out, err = inner.project(bsoncore.AppendHeader(out, bsoncore.TypeEmbeddedDocument, e.Key()), e.Value().Data)
		case listed:
			out = append(out, e...)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return bsoncore.AppendDocumentEnd(out, start)
}

// shapes has the shapes of a collection's documents: the names and types of their fields. Decoding
// one document of each shape finds the damage that decoding all would, in a fraction of the time.
type shapes struct {
	seen map[uint64]bool
	hash maphash.Hash
}

// add reports whether a document's shape is known. It also checks the lengths in the document. The
// decoder trusts them, and would take gigabytes of memory for a text of a wrong length.
func (s *shapes) add(doc []byte) (known bool, err error) {
	s.hash.Reset()
	err = s.walk(doc)
	shape := s.hash.Sum64()
	known = s.seen[shape]
	s.seen[shape] = true
	return known, err
}

func (s *shapes) walk(doc []byte) error {
	defer func() { _ = s.hash.WriteByte(0) }()
	return elements(doc, func(e bsoncore.Element) error {
		v, err := e.ValueErr()
		if err != nil {
			return err
		}
		_, _ = s.hash.Write(e[:len(e)-len(v.Data)])
		switch v.Type {
		case bsoncore.TypeEmbeddedDocument, bsoncore.TypeArray:
			return s.walk(v.Data)
		case bsoncore.TypeBoolean: // the decoder rejects values other than 0 and 1
			_, _ = s.hash.Write(v.Data)
		case bsoncore.TypeString:
			if len(v.Data) < 5 || v.Data[len(v.Data)-1] != 0 {
				return bsoncore.ErrMissingNull
			}
		}
		return nil
	})
}
