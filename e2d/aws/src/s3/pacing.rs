//! Sends the body of a request at the pace that the link allows.

use aws_sdk_s3::config::interceptors::BeforeTransmitInterceptorContextMut;
use aws_sdk_s3::config::{ConfigBag, Intercept, RuntimeComponents};
use aws_sdk_s3::error::BoxError;
use aws_smithy_types::body::SdkBody;
use e2d_backup::transfer::Link;
use futures_util::TryStreamExt as _;
use http_body_util::{BodyDataStream, StreamBody};
use hyper::body::Frame;

/// It acts after the request is signed. Given a stream earlier, the SDK would use an encoding that some servers lack.
#[derive(Debug)]
pub(super) struct Pacing(pub(super) Link);

impl Intercept for Pacing {
    fn name(&self) -> &'static str {
        "Pacing"
    }

    fn modify_before_transmit(
        &self,
        context: &mut BeforeTransmitInterceptorContextMut<'_>,
        _components: &RuntimeComponents,
        _config: &mut ConfigBag,
    ) -> Result<(), BoxError> {
        let request = context.request_mut();

        let pieces = self.0.pace(BodyDataStream::new(request.take_body()));
        *request.body_mut() = SdkBody::from_body_1_x(StreamBody::new(pieces.map_ok(Frame::data)));
        Ok(())
    }
}
