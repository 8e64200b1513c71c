//! Storage quotas of objects and keys.

use crate::payments::accounts::Local;
use smt_api::error::RpcError;
use smt_api::schema::{self, QUOTA_PROGRAMS_MAX};
use smt_api::wire::Decimal;

impl Local {
    pub(crate) async fn get_quota(&self, params: schema::ByAddress) -> Result<schema::QuotaInfo, RpcError> {
        let holder = self.address(&params.address)?;
        let live = self.handle.live_objects()?;
        let quota = live.quota(&holder);
        Ok(schema::QuotaInfo {
            address: params.address,
            units: quota.units,
            deposit: Decimal(quota.deposit.0),
            used_bytes: Decimal(live.usage(&holder).bytes()),
            capacity_bytes: Decimal(live.capacity(&holder)),
            units_in_use: live.units_in_use(),
            price: live.unit_price().map(|price| Decimal(price.0)),
            programs: live.uploads(&holder, QUOTA_PROGRAMS_MAX).into_iter().map(Into::into).collect(),
        })
    }
}
