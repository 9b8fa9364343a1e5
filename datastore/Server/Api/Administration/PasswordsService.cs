// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.V1;

namespace Raft.Server.Api.Administration;

/// <summary>Implements raft.v1.Passwords.</summary>
internal sealed class PasswordsService(AuthService auth) : Passwords.PasswordsBase
{
    public override async Task<EnsurePasswordResponse> Ensure(EnsurePasswordRequest request, ServerCallContext context) =>
        new() { Changed = await auth.EnsurePasswordAsync(request.User, request.Password, context) };
}
