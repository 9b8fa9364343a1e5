// SPDX-License-Identifier: Apache-2.0

namespace Raft.KeyValue.Ports;

/// <summary>Follows a running read. Either method can throw to cancel it.</summary>
public interface IReadObserver
{
    /// <summary>
    /// Called about every two milliseconds of scanning or sorting, even if that adds nothing to the response, and before a scan that is
    /// known to take longer.
    /// </summary>
    void OnWork();

    /// <summary>Called before a part, such as a key-value pair, is added to the response.</summary>
    void OnPart(int bytes);
}
