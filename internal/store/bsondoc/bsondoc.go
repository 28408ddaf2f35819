// Package bsondoc encodes and decodes documents as both stores keep them: fields have their JSON names, and
// zero structs are left out.
package bsondoc

import (
	"bytes"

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

// Unmarshal decodes raw into v, which does not refer to raw afterwards. Fields that the document lacks keep
// their values.
func Unmarshal(raw []byte, v any) error {
	dec := bson.NewDecoder(bson.NewDocumentReader(bytes.NewReader(raw)))
	dec.UseJSONStructTags()
	return dec.Decode(v)
}
