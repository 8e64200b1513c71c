//! A real-time game: steer a blob, eat food and smaller blobs, and split to catch them.

use smt_object::*;

const TICK_MS: u64 = 50;
/// The world is a square of 5 × 5 cells.
const CELL: f32 = 600.0;
const WORLD: f32 = 5.0 * CELL;
const FOOD: u32 = 600;
const PLAYERS_MAX: u32 = 64;
const START_MASS: u32 = 20;
/// How long the halves of a blob stay apart.
const SPLIT_TICKS: u8 = 160;

type Point = (f32, f32);
type Cell = (u8, u8);

#[shared_object]
pub struct Arena {
    /// The scheduled call of `tick`, while anybody plays.
    ticker: Option<u64>,
    online: Presence<()>,
    players: Table<Player>,
    /// Every blob moves in every tick, so one value is cheaper than a row for each.
    frame: Value<Frame>,
    /// Food stays where it is, so a tick reads only the rows near a blob.
    food: Table<Food>,
    /// Each player's newest target, and whether to split. The next tick consumes them.
    inputs: Map<u32, (Point, bool)>,
    ranking: Value<Vec<Rank>>,
}

#[derive(Row)]
#[unique(by_user = user)]
pub struct Player {
    #[key(auto)]
    id: u32,
    user: Address,
    name: String,
}

#[derive(Row)]
pub struct Food {
    /// Column, row, y and x: the food of a cell is stored together, from top to bottom.
    #[key]
    place: (u8, u8, u16, u16),
}

#[derive(Data, Default)]
pub struct Frame {
    pub tick: u32,
    pub blobs: Vec<Blob>,
}

#[derive(Data, Clone, Copy, Default)]
pub struct Blob {
    pub id: u32,
    pub player: u32,
    pub at: Point,
    pub target: Point,
    pub mass: u32,
    /// Ticks until this blob can merge with another of its player.
    pub apart: u8,
}

#[derive(Data)]
pub struct Rank {
    pub player: u32,
    pub name: String,
    pub mass: u32,
    pub at: Point,
}

#[shared_object]
impl Arena {
    /// The blobs in a cell and the eight around it. All who watch one cell share one evaluation.
    #[getter(1)]
    pub fn near(&self, cell: Cell) -> Frame {
        let mut frame = self.frame.get().unwrap_or_default();
        let is_near = |at, index| cell_of(at).abs_diff(index) <= 1;
        frame.blobs.retain(|blob| is_near(blob.at.0, cell.0) && is_near(blob.at.1, cell.1));
        frame
    }

    #[getter(2)]
    pub fn food(&self, cell: Cell) -> Vec<(u16, u16)> {
        self.food.prefix(cell).map(|Food { place: (.., y, x) }| (x, y)).collect()
    }

    /// The living players, heaviest first. It changes once a second.
    #[getter(3)]
    pub fn ranking(&self) -> Vec<Rank> {
        self.ranking.get().unwrap_or_default()
    }

    /// Starts a new life at a random place.
    #[mutator(10)]
    pub fn spawn(&mut self, name: String) -> Result<Blob> {
        ensure!(
            (1..=16).contains(&name.chars().count()),
            "bad_name",
            "a name has 1 to 16 characters"
        );
        ensure!(self.online.contains(&caller()), "not_online", "join `online` before you play");
        self.remove_player(caller());
        ensure!(
            self.players.len() < PLAYERS_MAX,
            "full",
            "the arena has room for {PLAYERS_MAX} players"
        );
        let player = self.players.insert(Player { id: 0, user: caller(), name });
        let at = (random(0.0..WORLD), random(0.0..WORLD));
        let blob =
            Blob { id: random(0..u32::MAX), player, at, target: at, mass: START_MASS, apart: 0 };
        let mut frame = self.frame.get().unwrap_or_default();
        frame.blobs.push(blob);
        self.rank(&frame.blobs);
        self.frame.set(&frame);
        self.ticker.get_or_insert_with(|| schedule_every(TICK_MS, Self::TICK, ()));
        Ok(blob)
    }

    /// Your blobs move towards the target until you steer again.
    #[mutator(11)]
    pub fn steer(&mut self, target: Point, split: bool) -> Result<()> {
        ensure!(
            target.0.is_finite() && target.1.is_finite(),
            "bad_target",
            "a target has finite coordinates"
        );
        let player = self
            .players
            .by_user()
            .get(caller())
            .ok_or_else(|| Refusal::new("not_playing", "spawn first"))?;
        let split = split || self.inputs.get(&player.id).is_some_and(|(_, split)| split);
        self.inputs.insert(&player.id, &((inside(target.0), inside(target.1)), split));
        Ok(())
    }

    #[mutator(12)]
    pub fn tick(&mut self) -> Result<()> {
        ensure!(caller() == object(), "not_allowed", "only the arena's schedule calls this");
        let Frame { tick, mut blobs } = self.frame.get().unwrap_or_default();
        self.apply_inputs(&mut blobs);
        blobs.iter_mut().for_each(Blob::advance);
        // Looking for food is most of a tick's cost, so each blob does it in every second tick.
        for blob in blobs.iter_mut().filter(|blob| blob.player % 2 != tick % 2) {
            self.eat_food(blob);
        }
        collide(&mut blobs);
        for _ in (self.food.len()..FOOD).take(20) {
            let (x, y) = (random(0..WORLD as u16), random(0..WORLD as u16));
            self.food.insert(Food { place: (cell_of(x.into()), cell_of(y.into()), y, x) });
        }
        if tick % 20 == 0 || blobs.is_empty() {
            blobs.iter_mut().for_each(|blob| blob.mass -= blob.mass / 200);
            self.rank(&blobs);
        }
        if let Some(ticker) = self.ticker.take_if(|_| blobs.is_empty()) {
            cancel(ticker);
        }
        self.frame.set(&Frame { tick: tick.wrapping_add(1), blobs });
        Ok(())
    }

    #[left]
    fn remove_player(&mut self, user: Address) {
        let (Some(player), Some(mut frame)) = (self.players.by_user().get(user), self.frame.get())
        else {
            return;
        };
        self.players.remove(player.id);
        self.inputs.remove(&player.id);
        frame.blobs.retain(|blob| blob.player != player.id);
        self.frame.set(&frame);
    }

    fn apply_inputs(&mut self, blobs: &mut Vec<Blob>) {
        for (player, (target, split)) in self.inputs.iter() {
            self.inputs.remove(&player);
            let mut own: Vec<_> = blobs.iter_mut().filter(|blob| blob.player == player).collect();
            own.iter_mut().for_each(|blob| blob.target = target);
            if let [blob] = &mut own[..]
                && (split && blob.mass >= 2 * START_MASS)
            {
                let half = Blob {
                    id: random(0..u32::MAX),
                    mass: blob.mass / 2,
                    apart: SPLIT_TICKS,
                    ..**blob
                };
                blob.mass -= half.mass;
                blobs.push(half);
            }
        }
    }

    fn eat_food(&mut self, blob: &mut Blob) {
        let ((x, y), radius) = (blob.at, blob.radius());
        let (top, bottom) = ((y - radius) as u16, (y + radius) as u16);
        for column in cell_of(x - radius)..=cell_of(x + radius) {
            let strip = (column, cell_of(y - radius), top, 0)
                ..=(column, cell_of(y + radius), bottom, u16::MAX);
            // In a crowd of giants, some go hungry rather than the tick running out of fuel.
            for place @ (.., y, x) in
                self.food.range(strip).keys().take_while(|_| fuel_left() > 5_000_000)
            {
                if blob.covers((x.into(), y.into())) {
                    self.food.remove(place);
                    blob.mass += 2;
                }
            }
        }
    }

    fn rank(&mut self, blobs: &[Blob]) {
        let rank = |Player { id, name, .. }| {
            let own = || blobs.iter().filter(|blob| blob.player == id);
            Some(Rank {
                player: id,
                name,
                at: own().next()?.at,
                mass: own().map(|blob| blob.mass).sum(),
            })
        };
        let mut ranking: Vec<_> = self.players.iter().filter_map(rank).collect();
        ranking.sort_by_key(|rank| std::cmp::Reverse(rank.mass));
        self.ranking.set(&ranking);
    }
}

impl Blob {
    fn radius(&self) -> f32 {
        (4.0 * (self.mass as f32).sqrt()).min(200.0)
    }

    fn covers(&self, (x, y): Point) -> bool {
        let (dx, dy) = (x - self.at.0, y - self.at.1);
        (dx * dx + dy * dy).sqrt() < self.radius()
    }

    fn can_eat(&self, prey: &Blob) -> bool {
        if self.player == prey.player {
            self.apart == 0 && prey.apart == 0
        } else {
            4 * self.mass >= 5 * prey.mass
        }
    }

    /// Heavy blobs are slow, and a new half shoots ahead.
    fn advance(&mut self) {
        let speed = 45.0 / self.radius().sqrt()
            + 4.0 * f32::from(self.apart.saturating_sub(SPLIT_TICKS - 10));
        let (dx, dy) = (self.target.0 - self.at.0, self.target.1 - self.at.1);
        let share = speed / (dx * dx + dy * dy).sqrt().max(speed);
        self.at = (self.at.0 + dx * share, self.at.1 + dy * share);
        self.apart = self.apart.saturating_sub(1);
    }
}

/// A blob eats those whose centre it covers. Sorted by x, it need only look at its neighbours in
/// the list.
fn collide(blobs: &mut Vec<Blob>) {
    blobs.sort_by_key(|blob| blob.at.0 as u32);
    for hunter in 0..blobs.len() {
        let blob = blobs[hunter];
        let first_from = |x: f32| blobs.partition_point(|other| other.at.0 < x.floor());
        for prey in
            first_from(blob.at.0 - blob.radius())..first_from(blob.at.0 + blob.radius() + 1.0)
        {
            if prey != hunter && blob.can_eat(&blobs[prey]) && blob.covers(blobs[prey].at) {
                blobs[hunter].mass += std::mem::take(&mut blobs[prey].mass);
            }
        }
    }
    blobs.retain(|blob| blob.mass > 0);
}

fn inside(coordinate: f32) -> f32 {
    coordinate.clamp(0.0, WORLD - 1.0)
}

fn cell_of(coordinate: f32) -> u8 {
    (inside(coordinate) / CELL) as u8
}

#[cfg(test)]
mod tests;
