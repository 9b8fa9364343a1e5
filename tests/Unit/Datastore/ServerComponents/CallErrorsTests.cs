// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Client;
using Raft.KeyValue;
using Raft.KeyValue.Auth;
using Raft.Server.Calls.Wire;
using Raft.Server.Limits;

namespace Raft.ServerComponents.Tests;

/// <summary>Ties the texts that clients look for to the errors that members send.</summary>
public sealed class CallErrorsTests
{
    [Fact]
    public void A_refusal_because_of_other_requests_is_temporary() => Assert.All(
        [
            LimitErrors.TooManyCalls, LimitErrors.NoMemoryForRequest, LimitErrors.NoMemoryForResponse,
            LimitErrors.TooManyLogins,
        ],
        static status => Assert.True(new RpcException(status).IsTemporary()));

    [Fact]
    public void Errors_that_a_repetition_does_not_remove_are_not_temporary() => Assert.All(
        [
            new(LimitErrors.NoMemoryForWriteResponse(1)), new(LimitErrors.ResponseTooLarge(1)),
            RpcErrors.Create(StoreError.NoSpace), RpcErrors.Create(AuthError.PermissionDenied), RpcErrors.Create(AuthError.Failed),
        ],
        static (RpcException error) => Assert.False(error.IsTemporary()));

    [Fact]
    public void Each_error_of_the_store_has_only_its_own_meaning()
    {
        (StoreError Error, Func<RpcException, bool> Is)[] known =
        [
            (StoreError.NoSpace, CallErrors.IsNoSpace), (StoreError.LeaseNotFound, CallErrors.IsLeaseMissing),
            (StoreError.Compacted, CallErrors.IsCompacted), (AuthError.NotEnabled, CallErrors.IsAuthenticationOff),
            (AuthError.UserExists, CallErrors.IsNameTaken), (AuthError.RoleExists, CallErrors.IsNameTaken),
            (AuthError.InvalidToken, CallErrors.IsLoggedOut), (AuthError.OldRevision, CallErrors.IsLoggedOut),
        ];

        Assert.All(known, one => Assert.All(known, other => Assert.Equal(one.Is == other.Is, other.Is(RpcErrors.Create(one.Error)))));
    }
}
