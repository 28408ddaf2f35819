// Package bsondoc encodes and decodes documents as both stores keep them: fields have their JSON names, and
// zero structs are left out.
package bsondoc

import (
	"bufio"
	"bytes"
	"sync"

	"go.mongodb.org/mongo-driver/v2/bson"
)

// The driver's buffers are reused, because they are larger than most documents.
var (
	encoders = sync.Pool{New: func() any { return newEncoder() }}
	readers  = sync.Pool{New: func() any { return bufio.NewReader(nil) }}
)

type encoder struct {
	*bson.Encoder
	out bytes.Buffer
}

func newEncoder() *encoder {
	e := &encoder{}
	e.Encoder = bson.NewEncoder(bson.NewDocumentWriter(&e.out))
	e.UseJSONStructTags()
	e.OmitZeroStruct()
	return e
}

// Marshal encodes v.
func Marshal(v any) ([]byte, error) {
	e := encoders.Get().(*encoder)
	if err := e.Encode(v); err != nil {
		return nil, err // the encoder is left inside the document, so it is not reused
	}
	raw := bytes.Clone(e.out.Bytes())
	e.out.Reset()
	encoders.Put(e)
	return raw, nil
}

// Unmarshal decodes raw into v, which does not refer to raw afterwards. Fields that the document lacks keep
// their values.
func Unmarshal(raw []byte, v any) error {
	r := readers.Get().(*bufio.Reader)
	defer readers.Put(r)
	r.Reset(bytes.NewReader(raw))
	dec := bson.NewDecoder(bson.NewDocumentReader(r))
	dec.UseJSONStructTags()
	return dec.Decode(v)
}
