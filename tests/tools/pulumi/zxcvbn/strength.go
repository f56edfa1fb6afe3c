// Package zxcvbn replaces the password strength library in the Pulumi CLI that the tests run.
//
// The real library parses its word lists whenever the CLI starts, which takes almost half of a short command's time. The CLI
// uses it only to make `config set` require `--secret` or `--plaintext` for a value that looks like a secret.
package zxcvbn

import (
	"math"
	"regexp"
)

// Strength is the part of the library's result that the CLI reads.
type Strength struct {
	Entropy float64
}

// The number of characters in each class.
var classSizes = map[string]float64{"[a-z]": 26, "[A-Z]": 26, "[0-9]": 10, "[^a-zA-Z0-9]": 33}

// PasswordStrength returns the entropy of a random string with the same length and classes of characters. A word list can only
// lower that value, so this CLI requires a flag wherever a released one does.
func PasswordStrength(password string, _ []string) Strength {
	alphabet := 0.0
	for class, size := range classSizes {
		if regexp.MustCompile(class).MatchString(password) {
			alphabet += size
		}
	}

	return Strength{Entropy: float64(len(password)) * math.Log2(max(alphabet, 1))}
}
