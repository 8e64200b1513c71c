"""The size of the rehearsal, and the bounds that it has to keep."""

OPERATORS = ("ada", "bob", "eve", "joe")
QUORUM = 3
PREFIX = "smttest"
EPOCH_MS = 1000
#: The prices of the book's network. They would otherwise rise with the attackers' large balances.
UNIT_PRICE, FEE = 10_000, 100
#: One way between two machines.
DELAY_MS, JITTER_MS = 20, 5

#: How long the load lasts, and its share of the shard's capacity.
SECONDS, LOAD_SHARE = 1200, 0.1
#: The time before the first attack, for which the report has a phase of its own.
CALM_SECONDS = 30
ATTACK_SECONDS = 20
#: Longer than a payment may wait, so that the shard has to go on during the fault.
FAULT_SECONDS = 15
#: The time between one fault's end and the next fault.
PAUSE_SECONDS = 5
#: The shards of the restarted network, and how long the users go on in it.
RESTARTED_SHARDS, RESTARTED_SECONDS = 3, 30

#: The longest wait while a quorum is up.
PAYMENT_SECONDS_MAX, CALL_SECONDS_MAX = 5, 20

#: The most payments a second of one generator. An endpoint takes 200 from one address, and a
#: generator may have only three endpoints left and payments to repeat.
GENERATOR_RATE_MAX = 400
#: The accounts of all generators together. Each has one payment in flight.
PAYERS = 20_000
#: The accounts that `smt-bench attack` needs, and the balance of every funded account.
ATTACKERS, BALANCE = 32, 1 << 44
#: What a developer spends on the gas of an application. No run uses it up.
GAS_AMOUNT = 100_000_000
#: The chat's storage. The usual 16 units hold only 750 messages, and each attacker has 256.
CHAT_UNITS = 32
