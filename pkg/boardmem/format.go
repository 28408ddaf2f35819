package boardmem

import (
	"fmt"
	"strconv"

	"go.etcd.io/bbolt"

	"github.com/triggerd/triggerd/internal/store/storeformat"
)

// The format marker is a decimal number under this bucket and key. A file without it has format 2.
const (
	formatBucket = "schema"
	formatKey    = "format"
)

// checkFormat rejects a file whose format this version does not support, and reports whether
// the file has a marker.
func checkFormat(tx *bbolt.Tx) (marked bool, err error) {
	bucket := tx.Bucket([]byte(formatBucket))
	if bucket == nil {
		return false, nil
	}
	format, err := strconv.Atoi(string(bucket.Get([]byte(formatKey))))
	if err != nil {
		return false, fmt.Errorf("the format marker is not a number: %w", ErrDamaged)
	}
	return true, storeformat.Check(format)
}

func markFormat(tx *bbolt.Tx) error {
	bucket, err := tx.CreateBucket([]byte(formatBucket))
	if err != nil {
		return err
	}
	return bucket.Put([]byte(formatKey), []byte(strconv.Itoa(storeformat.Current)))
}
