//! The test of the tutorial.

use synod_test::prelude::*;

use super::ledger;

#[derive(Clone, Debug)]
struct Deposit(u64);

pub fn cluster() -> Test {
    Test::new()
        .node("bank", async |_| Ok(ledger::serve("0.0.0.0:80").await?))
        .clients(2, async |op| {
            let amount = op.pick([10, 20, 50]);
            call(Deposit(amount), ledger::deposit("bank", op.id(), amount)).await?;
            Ok(())
        })
        .linearizable(0, |balance: &mut u64, Deposit(amount)| {
            *balance += amount;
            balance.to_string()
        })
        .recovers()
        .faults("crash kill reset partition loss pause clock-step disk-stall")
}
