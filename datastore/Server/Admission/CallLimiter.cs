// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Accounting;
using Raft.Server.Calls;
using Raft.Server.Options;
using Raft.Server.Rpc;

namespace Raft.Server.Admission;

/// <summary>Enters each client call into the <see cref="CallerAccounts"/>, because even an idle call uses memory.</summary>
/// <param name="findUser">Returns the user of a request without waiting, or null.</param>
internal sealed class CallLimiter(CallerAccounts accounts, Func<HttpContext, string?> findUser)
{
    /// <summary>Returns whether a call is admitted. Dispose its place when it completes.</summary>
    public bool TryStart(Call call, HttpContext context, out Place place)
    {
        place = default;
        var (holder, isStream) = (call.Caller.Holder!, call.Policy.Has(MethodTraits.Lasting));
        if ((isStream || holder.User is null) && findUser(context) is { } user)
        {
            if ((holder = ConnectionAccount.Identify(context, user)) is null)
            {
                return false;
            }

            call.Caller.Holder = holder;
        }

        if (!(isStream ? accounts.MayStartStream(holder) : accounts.MayStartShortCall(holder)))
        {
            return false;
        }

        place = new(holder, isStream);
        place.Charge(1);
        return true;
    }

    /// <summary>The resources of an open call. The default value holds none.</summary>
    public readonly struct Place(Holder? holder, bool isStream) : IDisposable
    {
        public void Dispose() => Charge(-1);

        internal void Charge(int sign)
        {
            holder?.Add(isStream ? Resource.Streams : Resource.ShortCalls, sign);
            if (isStream)
            {
                holder?.Add(Resource.Bytes, sign * MemoryLimits.CallBytes);
            }
        }
    }
}
