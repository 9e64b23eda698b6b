package serve

import (
	"os"
	"unicode/utf8"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// EnvToken is the environment variable that sets the console's token.
const EnvToken = "HOLDFAST_CONSOLE_TOKEN"

const minTokenLength = 16 // as console.New requires

// Token returns the token from the environment, or else a random one. An empty variable is an
// error: its user does not expect a token in the output.
func Token() (token string, random bool, err error) {
	token, set := os.LookupEnv(EnvToken)
	if !set {
		return console.NewToken(), true, nil
	}
	token = usertext.Clean(token) // A value from a file often ends in a newline.
	if utf8.RuneCountInString(token) < minTokenLength {
		return "", false, exit.Usagef("%s has fewer than %d characters; use a longer token, or unset it for a random one", EnvToken, minTokenLength)
	}
	return token, false, nil
}
