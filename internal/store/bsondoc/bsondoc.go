// Package bsondoc encodes and decodes documents as both stores keep them: fields have their JSON names, and
// zero structs are left out.
package bsondoc

import (
	"bufio"
	"bytes"
	"sync"

	"go.mongodb.org/mongo-driver/v2/bson"
)

// Marshal encodes v.
func Marshal(v any) ([]byte, error) {
	var out bytes.Buffer
	enc := bson.NewEncoder(bson.NewDocumentWriter(&out))
	enc.UseJSONStructTags()
	enc.OmitZeroStruct()
	if err := enc.Encode(v); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

// readers saves a buffer of 4 KiB for each document, which the driver allocates for any other kind of reader.
var readers = sync.Pool{New: func() any { return bufio.NewReader(nil) }}

// Unmarshal decodes raw into v, which does not refer to raw afterwards. Fields that the document lacks keep
// their values.
func Unmarshal(raw []byte, v any) error {
	reader := readers.Get().(*bufio.Reader)
	defer readers.Put(reader)
	reader.Reset(bytes.NewReader(raw))
	dec := bson.NewDecoder(bson.NewDocumentReader(reader))
	dec.UseJSONStructTags()
	return dec.Decode(v)
}
