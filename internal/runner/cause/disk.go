package cause

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
)

// spareBytes is how much room a disk needs to count as not full.
const spareBytes = 256 << 10

// FullDisk returns a fault of the surroundings if one of some directories has no room. Programs fail in many
// ways then, and often don't say why.
func FullDisk(dirs ...string) error {
	for _, dir := range dirs {
		if err := tryWriting(dir); Of(err) == Machine {
			return fmt.Errorf("the runner's disk is full, or can't be written: %w", err)
		}
	}
	return nil
}

func tryWriting(dir string) error {
	file, err := os.CreateTemp(dir, ".room-")
	if err != nil {
		return err
	}
	_, err = io.CopyN(file, rand.Reader, spareBytes)
	return errors.Join(err, file.Close(), os.Remove(file.Name()))
}
