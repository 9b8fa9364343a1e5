// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Serialization;

namespace Raft.Server.Api.Gateway;

/// <summary>The JSON error response. As in grpc-gateway v1, the <c>error</c> and <c>message</c> fields contain the same text.</summary>
internal sealed record GatewayError(string Error, string Message, int Code);

/// <summary>The final JSON message sent on a failed stream.</summary>
internal sealed record StreamError(StreamErrorDetails Error);

/// <summary>The reason why a stream failed.</summary>
internal sealed record StreamErrorDetails(int GrpcCode, int HttpCode, string Message, string HttpStatus);

/// <summary>Source-generated JSON serializers for the error types.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(GatewayError))]
[JsonSerializable(typeof(StreamError))]
internal sealed partial class GatewayErrorJson : JsonSerializerContext;
