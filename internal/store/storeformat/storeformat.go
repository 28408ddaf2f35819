// Package storeformat has the format number of stored data, which both stores check before
// their first write.
package storeformat

import (
	"errors"
	"fmt"
)

// Current is the format that this version reads and writes. It changes only if existing data
// needs a migration. Additions keep the number, and use `requires`.
const Current = 2

// Migrate is the name of the command that converts older formats. The format marker has it while a
// migration is unfinished.
const Migrate = "migrate"

// ErrUnsupported is wrapped by the errors of Check.
var ErrUnsupported = errors.New("unsupported data format")

// Check returns an error that says what to do if this version cannot use data of the format.
func Check(format int) error {
	switch {
	case format == Current:
		return nil
	case format > Current:
		return fmt.Errorf("%w: the data has format %d, and this version of triggerd supports format %d. Nothing was changed. "+
			"Use the newer version that wrote it, or restore a backup from before the upgrade", ErrUnsupported, format, Current)
	}
	return fmt.Errorf("%w: the data has format %d, and this version of triggerd needs format %d. Nothing was changed. "+
		"Stop all replicas, take a backup, and run `triggerd migrate` (docs/ops/upgrade.md)", ErrUnsupported, format, Current)
}
