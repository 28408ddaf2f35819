// Package defaultlog has the logger of a program that embeds triggerd, and sets none.
package defaultlog

import (
	"os"
	"reflect"

	"github.com/rs/zerolog"
)

// Or returns log. In place of the zero value, which would discard even a launcher's panic, it returns a logger that
// writes warnings and errors to standard error. zerolog.Nop stays silent.
func Or(log zerolog.Logger) zerolog.Logger {
	if !reflect.ValueOf(log).IsZero() {
		return log
	}
	return zerolog.New(os.Stderr).Level(zerolog.WarnLevel).With().Timestamp().Logger()
}
