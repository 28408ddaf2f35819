package tracker

import (
	"errors"
	"fmt"
)

var (
	// ErrNotFound says that the tenant has no such object. The engine relies on this:
	// it takes every other error for temporary, and tries again.
	ErrNotFound = errors.New("not found")
	// ErrConflict says that the condition of a write did not hold, and nothing was
	// written. Read the object again before you retry.
	ErrConflict = errors.New("conflict")
	// ErrPendingFull says that the card has PendingMax events that are not in the log
	// yet (E3, nothing is lost). Nothing was written. Try again later.
	ErrPendingFull = fmt.Errorf("the card has %d events that are not in the log yet", PendingMax)
)

// FieldError refuses an input. It names the field and what is allowed. It does not
// contain the value, which may be secret.
type FieldError struct {
	Field string
	Want  string
	// Code classifies the error for programs. It is CodeNotFound, CodeAddressDenied, or empty.
	Code string
}

// CodeNotFound is the code of a field that refers to something that does not exist.
const CodeNotFound = "not_found"

// CodeAddressDenied is the code of an error about an address that the server may not call.
const CodeAddressDenied = "address_denied"

// FieldNotFound returns the FieldError of a field that refers to a missing board, bot or the like.
func FieldNotFound(field, kind string) *FieldError {
	return &FieldError{Field: field, Want: "there is no " + kind + " of this name", Code: CodeNotFound}
}

func (e *FieldError) Error() string { return e.Field + ": " + e.Want }

// Fieldf returns a FieldError.
func Fieldf(field, want string, args ...any) error {
	return &FieldError{Field: field, Want: fmt.Sprintf(want, args...)}
}
