use denobridge_framework::prelude::*;

#[derive(Model)]
struct Folder {
    entries: Option<Vec<Entry>>,
}

#[derive(Model)]
struct Entry {
    folder: Tf<Folder>,
}

fn main() {}
