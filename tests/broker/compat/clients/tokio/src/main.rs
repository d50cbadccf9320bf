//! tokio-postgres:  weir-compat-tokio HOST PORT. Everything is sent and read in binary. Prints the answers as JSON.

use futures_util::TryStreamExt;
use rust_decimal::Decimal;
use serde_json::{json, Value};
use std::time::Duration;
use tokio_postgres::{Client, Error, NoTls};

const LONG: &str = "SELECT sum(a + b + c) FROM generate_series(1, 9999) a, generate_series(1, 9999) b, generate_series(1, 9999) c";

async fn state_of(session: &Client, sql: &str) -> String {
    match session.query(sql, &[]).await {
        Ok(_) => "none".into(),
        Err(error) => error.code().map_or(error.to_string(), |state| state.code().into()),
    }
}

async fn ask(session: &mut Client) -> Result<Value, Error> {
    let row = session.query_one("SELECT * FROM every_type", &[]).await?;
    let types: Vec<_> = row.columns().iter().map(|column| column.type_().name().to_string()).collect();
    let every = json!([
        row.get::<_, i16>("small"), row.get::<_, i32>("whole"), row.get::<_, i64>("big"),
        row.get::<_, Decimal>("exact").to_string(), row.get::<_, Decimal>("price").to_string(), row.get::<_, f64>("float"),
        row.get::<_, String>("words"), row.get::<_, bool>("yes"), row.get::<_, Option<String>>("nothing"),
        row.get::<_, Value>("document"), row.get::<_, Vec<Option<i32>>>("numbers"), row.get::<_, Vec<String>>("texts"),
    ]);
    let query = session.prepare("SELECT customer FROM per_customer WHERE sales >= $1 AND worth > $2 AND customer <> ALL($3) ORDER BY 1").await?;
    let parameters: Vec<_> = query.params().iter().map(|one| one.name().to_string()).collect();
    let found = session.query(&query, &[&2i64, &Decimal::new(255, 1), &vec!["bob", "eve"]]).await?;
    let customers: Vec<String> = found.iter().map(|row| row.get(0)).collect();
    let block = session.transaction().await?;
    let portal = block.bind("SELECT id FROM sales ORDER BY id", &[]).await?;
    let mut pages: Vec<Vec<i64>> = Vec::new();
    for _ in 0..4 {
        pages.push(block.query_portal(&portal, 4).await?.iter().map(|row| row.get(0)).collect());
    }
    block.commit().await?;
    session.batch_execute("BEGIN").await?;
    let aborted = [state_of(session, "SELECT 1 / 0").await, state_of(session, "SELECT 1").await];
    session.batch_execute("ROLLBACK").await?;
    let lines = session.copy_out("COPY (SELECT customer, worth FROM per_customer ORDER BY 1) TO STDOUT").await?;
    let copied: Vec<_> = lines.try_collect().await?;
    let cancel = session.cancel_token();
    let again = async {
        loop {
            tokio::time::sleep(Duration::from_millis(200)).await;
            let _ = cancel.cancel_query(NoTls).await;
        }
    };
    let cancelled = tokio::select! {
        state = state_of(session, LONG) => state,
        () = again => unreachable!(),
    };
    let afterwards: i64 = session.query_one("SELECT count(*) FROM sales", &[]).await?.get(0);
    Ok(json!({
        "types": types, "every type": every, "types of parameters": parameters, "parameters": customers, "pages": pages,
        "aborted": aborted, "copy": String::from_utf8_lossy(&copied.concat()), "cancelled": cancelled, "afterwards": afterwards,
    }))
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Error> {
    let words: Vec<String> = std::env::args().collect();
    let (mut session, connection) = tokio_postgres::connect(&format!("host={} port={} user=me dbname=weir", words[1], words[2]), NoTls).await?;
    tokio::spawn(connection);
    println!("{}", ask(&mut session).await?);
    Ok(())
}
