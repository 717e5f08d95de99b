// Checks a history of register operations with Porcupine. Reads JSON lines from the named file, and prints one line for
// each key: the key and Ok, Illegal or Unknown.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"math"
	"os"
	"time"

	"github.com/anishathalye/porcupine"
)

// A GET, or a SET with the GET option. Both return the value from before.
type operation struct {
	Key, Written, Read string
	Call, Return       int64 // Return is 0 if the outcome is unknown
}

var register = porcupine.Model{
	Init: func() interface{} { return "" },
	Step: func(state, input, _ interface{}) (bool, interface{}) {
		op := input.(operation)
		isLegal := op.Return == 0 || op.Read == state
		if op.Written == "" {
			return isLegal, state
		}
		return isLegal, op.Written
	},
}

func main() {
	file, err := os.Open(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	histories := map[string][]porcupine.Operation{}
	for decoder := json.NewDecoder(file); decoder.More(); {
		var op operation
		if err := decoder.Decode(&op); err != nil {
			log.Fatal(err)
		}
		end := op.Return
		if end == 0 {
			end = math.MaxInt64
		}
		histories[op.Key] = append(histories[op.Key], porcupine.Operation{Input: op, Call: op.Call, Return: end})
	}
	for key, history := range histories {
		fmt.Println(key, porcupine.CheckOperationsTimeout(register, history, 5*time.Minute))
	}
}
